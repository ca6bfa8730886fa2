import { readFileSync } from 'node:fs'
import { runInThisContext } from 'node:vm'
import { describe, expect, test, vi } from 'vitest'
import type { RespcastClient } from '../../../../web/client/client.ts'
import { SignedOutError } from '../../../../web/client/errors.ts'
import { ask } from '../../../support/wire/ask.ts'
import { connectBrowser } from '../../../support/client/browser-client.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()
const PAGE = readFileSync(
  new URL('../../../../docs/guides/identity-providers.md', import.meta.url),
  'utf8',
)
const SNIPPET = /^With (\w+), where .*\n\n\*\*`page\.js`\*\*\n\n```js\n([^`]*)```/gm
const SNIPPETS = new Map([...PAGE.matchAll(SNIPPET)].map(([, name, code]) => [name, code]))

/** A provider's session. Like the SDKs, it returns its last token unless a new one is forced. */
interface Session {
  isSignedIn: boolean
  token(isForced: boolean): Promise<string>
}

/** The variables that each snippet expects. */
const SDKS: Readonly<Record<string, (session: Session) => object>> = {
  Auth0: (session) => ({
    auth0: {
      isAuthenticated: () => Promise.resolve(session.isSignedIn),
      getTokenSilently: ({ cacheMode = 'on' } = {}) => session.token(cacheMode === 'off'),
    },
  }),
}

/** Runs a snippet as printed, with variables in place of its import. */
function runSnippet(name: string, variables: object): Promise<RespcastClient> {
  const code = SNIPPETS.get(name)?.replace(/^import .*/, '')
  const source = `async ({ ${Object.keys(variables).join()} }) => {${code}\nreturn client}`
  return (runInThisContext(source) as (variables: object) => Promise<RespcastClient>)(variables)
}

test('every token function in the guide is tested', () => {
  expect([...SNIPPETS.keys()]).toEqual(Object.keys(SDKS))
  expect(PAGE.match(/```js/g)).toHaveLength(SNIPPETS.size)
})

describe.each(Object.entries(SDKS))('the token function for %s', (name, sdkOf) => {
  /** Opens a page whose SDK has already cached a token. */
  async function openPage({ isRevoked = false, isSignedIn = true } = {}) {
    const server = await open.server({ directives: { 'jwt-leeway': '0' } })
    const admin = await open.tcp(server)
    const revoke = () => ask(admin, 'TOKEN', 'REVOKE', 'SUB', 'ann')
    const mint = vi.fn<() => Promise<string>>(() => server.mint('ann', { channels: ['news'] }))
    let cached = await mint()
    if (isRevoked) await revoke()
    const token = async (isForced: boolean) => (isForced ? (cached = await mint()) : cached)
    const client = await runSnippet(name, {
      ...sdkOf({ isSignedIn, token }),
      connect: connectBrowser,
      SignedOutError,
      url: `http://127.0.0.1:${server.httpPort}`,
    })
    open.onEnd(() => client.close())
    return { client, admin, mint, revoke }
  }

  test('uses the cache at first, and a new token on request and after a revocation', async () => {
    const { client, admin, mint, revoke } = await openPage()
    await client.subscribe('news', () => {}).ready
    expect(mint).toHaveBeenCalledTimes(1)
    await client.refreshToken()
    expect(mint).toHaveBeenCalledTimes(2)

    const offline = new Promise((resolve) => client.on('state', resolve))
    await revoke()
    await offline
    await client.connect()
    await client.subscribe('news', () => {}).ready
    expect(await ask(admin, 'PUBLISH', 'news', 'hello')).toBe(1)
  })

  test('gets JSON, and keeps a denied subscription without forcing a token', async () => {
    const { client, admin, mint } = await openPage()
    const seen: unknown[] = []
    await client.subscribe('news', ({ data }) => seen.push(data)).ready
    await ask(admin, 'PUBLISH', 'news', '{"n":1}')
    const secret = client.subscribe('secret', { on: { denied: ({ code }) => seen.push(code) } })
    await expect.poll(() => seen).toEqual([{ n: 1 }, 'NOPERM'])
    expect(secret.status).toBe('denied')
    expect(mint).toHaveBeenCalledTimes(1)
  })

  test('replaces a cached token that was revoked before the page opened', async () => {
    const { client } = await openPage({ isRevoked: true })
    await client.connect()
    expect(client.identity?.user).toBe('jwt:ann')
  })

  test('stops the client if the user is signed out', async () => {
    const { client } = await openPage({ isSignedIn: false })
    await expect(client.connect()).rejects.toBeInstanceOf(Error)
    expect(client.state.status).toBe('denied')
  })
})
