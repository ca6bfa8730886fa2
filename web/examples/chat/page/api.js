import { request } from '../../common/page/request.ts'

/** The ID of the signed-in person. It is in the URL, so that each tab can be someone else. */
export const myId = new URLSearchParams(location.search).get('as')

/** The key in `localStorage` of the position up to which you have read a room. */
export const readKey = (room) => `read:${myId}:${room.id}`

/** Stands in for your session cookie. */
export const userHeader = { 'X-Demo-User': encodeURIComponent(myId) }

/** Calls the backend as the signed-in person. */
export const api = (method, path) => request(method, path, userHeader)
