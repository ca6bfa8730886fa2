import type { RespcastClient } from '../../client/client.ts'
import { LINGER_MS, Session } from '../store/index.ts'
import type { DeclaredChannels } from '../store/register.ts'
import type { SessionOptions, UserId } from '../store/session-options.ts'
import { isOnServer, watch } from './stores.ts'
import type { ReadableStore } from './stores.ts'

/** The result of {@link respcast}, as for `getContext<ClientStore>('respcast')`. */
export interface ClientStore<Channels extends object = DeclaredChannels> extends ReadableStore<
  RespcastClient<Channels>
> {}

/**
 * The client of the signed-in user as a store, to pass to `channel` and the others. When that user leaves, it closes the client, and
 * they start over. It disconnects a second after its last subscriber is gone.
 *
 * @param options `user` is a store, because a plain value could not report a change of user.
 * @example
 * const client = respcast({ url: '/respcast', authorize: '/api/token', user: userId })
 */
export function respcast<Channels extends object = DeclaredChannels>(
  options: SessionOptions<ReadableStore<UserId>>,
): ClientStore<Channels> {
  if (typeof options.user?.subscribe !== 'function' && (options.user || !options.anonymous))
    throw new TypeError(
      "user must be a store of the signed-in user's id, such as toStore(() => data.userId). For pages without a login, set anonymous",
    )
  const listeners = new Set<() => void>()
  let session: Session | undefined
  let endUser: (() => void) | undefined
  let linger: ReturnType<typeof setTimeout> | undefined

  function take(user: UserId): void {
    const next = { ...options, user }
    const before = session
    if (!session?.fits(next)) session = new Session(next, before)
    session.update(next)
    if (!isOnServer()) session.resume()
    if (session === before) return
    for (const listener of [...listeners]) if (listeners.has(listener)) listener()
    before?.close()
  }

  function stop(): void {
    endUser?.()
    endUser = undefined
    session?.pause()
  }

  return {
    subscribe: (run) => {
      clearTimeout(linger)
      endUser ??= watch<UserId>(options.user, take)
      const listener = (): void => run(session?.client as unknown as RespcastClient<Channels>)
      listeners.add(listener)
      listener()
      return () => {
        if (!listeners.delete(listener) || listeners.size > 0) return
        if (isOnServer()) stop()
        else linger = setTimeout(stop, LINGER_MS)
      }
    },
  }
}
