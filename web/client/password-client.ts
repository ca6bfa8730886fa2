import { environmentOf } from './browser-environment.ts'
import { RespcastClient } from './client.ts'
import { DEFAULT_TIMES, type Login, type ReconnectOptions } from './options.ts'

/** The console's client. It publishes and reads presence with `call`. */
export type PasswordClient = Omit<
  RespcastClient,
  'presence' | 'publish' | 'spublish' | 'emit' | 'socketId'
>

/** `connect` for the console, whose bundle then needs no token route, rooms, outbox, shared tabs or fallback. */
export function connectByPassword(
  url: string,
  login: Login,
  reconnect: ReconnectOptions,
): PasswordClient {
  return new RespcastClient(
    url,
    { ...DEFAULT_TIMES, mode: 'token', login, reconnect },
    environmentOf(),
  )
}
