import * as v from 'valibot'
import { myId } from './api.js'

export const MAX_LENGTH = 1000

/** Any member can publish anything. The client skips a message of another shape, and prints why in the console. */
export const schema = v.object({ text: v.pipe(v.string(), v.maxLength(MAX_LENGTH)) })

/** The key in `localStorage` of the position up to which you have read a room. */
export const readKey = (room) => `read:${myId}:${room.id}`
