import { createBackend } from 'respcast/backend'
import { channels } from './channels.js'

export const respcast = createBackend({ channels })

export const ROOM = 'room:lobby'
export const MEMBERS = 'room:lobby:members'
