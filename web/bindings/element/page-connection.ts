import type { SessionOptions } from '../store/session-options.ts'
import { Session } from '../store/session.ts'

const EXAMPLE = '<meta name="respcast" content="/respcast" data-authorize="/token">'

/** The connection that all elements of a page share. */
export interface PageConnection {
  readonly client: Session['client']
  /** Precedes every channel's name. */
  readonly prefix: string
}

let session: Session | undefined

/** The client, once an element has needed it. */
export function currentClient(): Session['client'] | undefined {
  return session?.client
}

/**
 * Returns the connection that the page's `<meta name="respcast">` describes. Turbo replaces that tag without a page load, so another
 * user or address gives another client.
 *
 * @throws {TypeError} If the tag is missing or incomplete.
 */
export function pageConnection(): PageConnection {
  const meta = document.querySelector<HTMLMetaElement>('meta[name="respcast"]')
  const { authorize, user, prefix = '', csrfCookie, csrfHeader } = meta?.dataset ?? {}
  if (!meta?.content || !authorize) throw new TypeError(`<respcast-channel> needs ${EXAMPLE}`)
  if (!csrfCookie !== !csrfHeader)
    throw new TypeError('<meta name="respcast"> needs both data-csrf-cookie and data-csrf-header')
  const options: SessionOptions = {
    url: meta.content,
    authorize,
    ...(user === undefined ? { anonymous: true } : { user: user || null }),
    // Read for each request, because a login in another tab replaces the value.
    tokenHeaders: () => (csrfCookie && csrfHeader ? { [csrfHeader]: cookie(csrfCookie) } : {}),
  }
  if (!session?.fits(options)) {
    session?.close()
    session = new Session(options)
  }
  session.update(options)
  session.resume()
  return { client: session.client, prefix }
}

/** Asks the token route whether the user is still signed in. If not, all elements become `denied`. @returns Whether the page is online. */
export async function checkSession(): Promise<boolean> {
  // The session prints the cause.
  await session?.client.refreshToken().catch(() => undefined)
  return session?.client.state.status === 'online'
}

function cookie(name: string): string | undefined {
  const pair = document.cookie.split('; ').find((each) => each.startsWith(`${name}=`))
  return pair && decodeURIComponent(pair.slice(name.length + 1))
}
