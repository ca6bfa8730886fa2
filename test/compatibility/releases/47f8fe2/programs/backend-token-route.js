export const POST = respcast.tokenRoute({
  user: (request) => userIdOf(request), // null gives status 401
  grants: async (user) => ({ channels: await roomsOf(user) }),
})
