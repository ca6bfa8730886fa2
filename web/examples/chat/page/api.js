/** The ID of the signed-in person. It is in the URL, so that each tab can be someone else. */
export const myId = new URLSearchParams(location.search).get('as')

/** The key in `localStorage` of the position up to which you have read a room. */
export const readKey = (room) => `read:${myId}:${room.id}`

/** Stands in for your session cookie. */
export const userHeader = { 'X-Demo-User': encodeURIComponent(myId) }

/** Calls the backend. Throws an error with the backend's message if the request fails. */
export async function api(method, path) {
  const response = await fetch(path, { method, headers: userHeader })
  if (!response.ok) throw new Error((await response.json()).message)
  return response
}
