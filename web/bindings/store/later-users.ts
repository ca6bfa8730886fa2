/** The clients of a page whose user has changed. Its server-rendered data may still be that of the earlier user. */
export const LATER_USERS = new WeakSet<object>()
