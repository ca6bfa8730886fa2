/** Names the user that a publish request is meant for, percent-encoded. A cookie may have become another user's since the page chose it. */
export const USER_HEADER = 'respcast-user'

/** The code of the response if the request has logged in as another user. */
export const OTHER_USER = 'OTHERUSER'
