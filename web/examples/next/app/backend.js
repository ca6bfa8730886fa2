import { createBackend } from 'respcast/backend'

export const respcast = createBackend()

export const ROOM = 'room:lobby'
