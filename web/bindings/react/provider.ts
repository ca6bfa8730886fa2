import {
  createContext,
  createElement,
  useContext,
  useEffect,
  useInsertionEffect,
  useRef,
  useState,
} from 'react'
import type { ReactElement, ReactNode } from 'react'
import type { AnyClient } from '../store/channel-store.ts'
import { userIn } from '../store/session-options.ts'
import type { SessionOptions } from '../store/session-options.ts'
import { Session } from '../store/index.ts'

export const ClientContext = createContext<AnyClient | undefined>(undefined)

const UserContext = createContext<string | null | undefined>(undefined)

/** The provider's `user`. Null while it waits for one, and undefined if it has a `client` or an anonymous visitor. */
export function useRespcastUser(): string | null | undefined {
  return useContext(UserContext)
}

/** Properties of a {@link RespcastProvider} that is given a client. */
export interface ProviderProps {
  /** A client that `connect` made. It outlives the components: whoever made it closes it. */
  readonly client: AnyClient
  readonly children?: ReactNode
}

/** Properties of a {@link RespcastProvider} that owns its client. */
export type SessionProviderProps = SessionOptions & {
  readonly client?: never
  readonly children?: ReactNode
}

/**
 * Gives the components within a client for the signed-in user. When that user leaves, it closes the client and remounts them.
 *
 * @example
 * <RespcastProvider url={process.env.RESPCAST_URL} authorize="/api/token" user={user?.id ?? null}>
 */
export function RespcastProvider(props: ProviderProps | SessionProviderProps): ReactElement {
  return props.client || ('client' in props && !('url' in props))
    ? createElement(
        ClientContext.Provider,
        { value: props.client },
        withUser(undefined, props.children),
      )
    : createElement(SessionProvider, props)
}

function SessionProvider({ children, ...options }: SessionProviderProps): ReactNode {
  const [{ session, key }, replace] = useState(() => ({ session: new Session(options), key: 0 }))
  // React discards this rendering before it reaches the children, so none sees the new user with the old client.
  if (!session.fits(options)) replace({ session: new Session(options, session), key: key + 1 })
  return createElement(
    ClientContext.Provider,
    { value: session.client, key },
    createElement(Lifetime, { session, options }),
    withUser(userIn(options) ?? (options.anonymous ? undefined : (session.user ?? null)), children),
  )
}

function withUser(value: string | null | undefined, children: ReactNode): ReactNode {
  return createElement(UserContext.Provider, { value }, children)
}

/** A sibling before the children, so that its effects run before theirs. */
function Lifetime({ session, options }: { session: Session; options: SessionOptions }): null {
  const isMounted = useRef(false)
  useInsertionEffect(() => session.update(options))
  // StrictMode and a hidden Activity end other effects too, and a closed client could not serve them again.
  useInsertionEffect(() => {
    isMounted.current = true
    session.activate()
    return () => {
      isMounted.current = false
      // This kind of effect must cause no updates, and a hot reload runs it again at once.
      queueMicrotask(() => isMounted.current || session.close())
    }
  }, [session])
  useEffect(() => {
    session.resume()
    return () => session.pause()
  }, [session, options.user])
  return null
}
