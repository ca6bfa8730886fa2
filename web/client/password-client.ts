import { environmentOf } from './browser-environment.ts'
import { RespcastClient } from './client.ts'
import { DEFAULT_TIMES, type Login, type ReconnectOptions } from './options.ts'

/** `connect` for the console, whose bundle then needs no token route, shared tabs or fallback. */
export function connectByPassword(
  url: string,
  login: Login,
  reconnect: ReconnectOptions,
): RespcastClient {
  return new RespcastClient(url, { ...DEFAULT_TIMES, login, reconnect }, environmentOf())
}
