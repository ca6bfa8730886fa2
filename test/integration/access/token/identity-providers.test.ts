import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, test, vi } from 'vitest'
import { opener } from '../../../support/wire/opened.ts'
import type { RawClient } from '../../../support/wire/resp-client.ts'
import type { TestGateway } from '../../../support/server.ts'
import { jwks, makeKey, tokenBy, type TestKey } from '../../../support/token/tokens.ts'
import { ask } from '../../../support/wire/ask.ts'

const open = opener()
const PAGE = readFileSync(
  new URL('../../../../docs/guides/identity-providers.md', import.meta.url),
  'utf8',
)
const RSA = makeKey('RS256', 'rsa')
const EC = makeKey('ES256', 'ec')
const UUID = '7d8ca528-4931-4254-9273-ea5ee853f271'
const TENANT = 'https://login.microsoftonline.com/aaaabbbb-0000-cccc-1111-dddd2222eeee'
const COGNITO = 'https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_Example'

const ENTRA_API = '00001111-aaaa-2222-bbbb-3333cccc4444'
const CLERK = {
  keysUrl: 'https://clerk.example.com/.well-known/jwks.json',
  lifetimeSeconds: 60,
  claims: {
    iss: 'https://clerk.example.com',
    sub: 'user_123',
    azp: 'https://app.example.com',
    sid: 'sess_123',
    sts: 'active',
    fva: [7, -1],
    v: 2,
  },
}

/** The channels that each accepted token tries. */
const CHANNELS = ['news', 'org:org_123:news', 'org:org_999:news']

/** The channels that an accepted token can use, apart from its user's own. */
interface Access {
  readonly subscribe: readonly string[]
  readonly publish: readonly string[]
}

const MEMBER: Access = { subscribe: ['news'], publish: [] }
const EDITOR: Access = { subscribe: ['news'], publish: ['news'] }

interface Provider {
  /** Its heading in the guide. */
  readonly name: string
  /** The heading of the configuration that this one adds to. */
  readonly base?: string
  /** Where the provider publishes its keys. */
  readonly keysUrl: string
  readonly key?: TestKey
  readonly header?: object
  readonly lifetimeSeconds: number
  /** The token of a user without special rights. */
  readonly claims: { readonly iss: string; readonly sub: string; readonly [name: string]: unknown }
  /** That user's ID, if it is not `sub`. */
  readonly userId?: string
  /** Other tokens: the claims that differ, and their access or a part of the reason for their rejection. */
  readonly tokens: Readonly<Record<string, readonly [object, Access | string]>>
}

const PROVIDERS: readonly Provider[] = [
  // https://dev.auth0.com/docs/secure/tokens/access-tokens/access-token-profiles
  {
    name: 'Auth0',
    keysUrl: 'https://example.eu.auth0.com/.well-known/jwks.json',
    lifetimeSeconds: 86_400,
    claims: {
      iss: 'https://example.eu.auth0.com/',
      sub: 'auth0|123456',
      aud: ['https://chat.example.com', 'https://example.eu.auth0.com/userinfo'],
      azp: 'ExamplePageClientId',
      scope: 'openid profile',
      permissions: [],
    },
    tokens: {
      'an editor': [{ permissions: ['read:news', 'write:news'] }, EDITOR],
      'another API': [{ aud: 'https://billing.example.com' }, 'audience mismatch'],
      'another application': [{ azp: 'other' }, "'azp' claim mismatch"],
      'a machine': [
        { sub: 'job@clients', azp: 'job', gty: 'client-credentials' },
        "'azp' claim mismatch",
      ],
      'an ID token': [{ aud: 'ExamplePageClientId', azp: undefined }, 'audience mismatch'],
    },
  },
  // https://github.com/keycloak/keycloak/blob/049a7fa6c06f/core/src/main/java/org/keycloak/representations/AccessToken.java
  {
    name: 'Keycloak',
    keysUrl: 'https://keycloak.example.com/realms/main/protocol/openid-connect/certs',
    lifetimeSeconds: 300,
    claims: {
      iss: 'https://keycloak.example.com/realms/main',
      sub: UUID,
      aud: ['push.example.com', 'account'],
      jti: `onrtac:${UUID}`,
      typ: 'Bearer',
      azp: 'chat-web',
      realm_access: { roles: ['offline_access'] },
      resource_access: { account: { roles: ['view-profile'] } },
    },
    tokens: {
      'an editor': [{ resource_access: { 'push.example.com': { roles: ['editor'] } } }, EDITOR],
      "another client's editor": [{ resource_access: { wiki: { roles: ['editor'] } } }, MEMBER],
      'another API': [{ aud: 'account' }, 'audience mismatch'],
      'another application': [{ azp: 'wiki' }, "'azp' claim mismatch"],
      'an ID token': [{ aud: 'chat-web', typ: 'ID' }, 'audience mismatch'],
      'an ID token with a mapped audience': [
        { aud: ['chat-web', 'push.example.com'], typ: 'ID' },
        "'typ' claim mismatch",
      ],
      'no scope basic': [{ sub: undefined }, "'sub' claim must be"],
    },
  },
  // https://github.com/MicrosoftDocs/entra-docs/blob/003f1aad061e/docs/identity-platform/access-token-claims-reference.md
  {
    name: 'Entra ID',
    keysUrl: `${TENANT}/discovery/v2.0/keys`,
    lifetimeSeconds: 5400,
    claims: {
      iss: `${TENANT}/v2.0`,
      sub: 'q7Zt0mWc4xRb9LnE2sYd-Vg6KpAu1JhF8oTi3NwXe5M',
      aud: ENTRA_API,
      azp: '22223333-cccc-4444-dddd-5555eeee6666',
      oid: UUID,
      scp: 'files.read access_as_user',
      ver: '2.0',
    },
    userId: UUID,
    tokens: {
      'an editor in 200 groups': [
        {
          groups: [
            ...Array.from({ length: 199 }, (_, at) => `${UUID.slice(0, -3)}${100 + at}`),
            '11112222-bbbb-3333-cccc-4444dddd5555',
          ],
        },
        EDITOR,
      ],
      'too many groups': [{ _claim_names: { groups: 'src1' } }, MEMBER],
      'another API': [{ aud: UUID }, 'audience mismatch'],
      'another application': [{ azp: UUID }, "'azp' claim mismatch"],
      'another scope': [{ scp: 'files.read' }, "'scp' claim mismatch"],
      'another application, app-only': [
        { sub: UUID, azp: UUID, scp: undefined },
        "'azp' claim mismatch",
      ],
      'this application, app-only': [{ sub: UUID, scp: undefined }, "missing required claim 'scp'"],
      'an ID token': [{ azp: undefined, scp: undefined }, 'missing required claim'],
      'no oid': [{ oid: undefined }, "'oid' claim must be"],
    },
  },
  // https://github.com/awsdocs/amazon-cognito-developer-guide/blob/0b4d5467ecf0/doc_source/amazon-cognito-user-pools-using-the-access-token.md
  {
    name: 'Cognito',
    keysUrl: `${COGNITO}/.well-known/jwks.json`,
    header: { typ: undefined },
    lifetimeSeconds: 3600,
    claims: {
      iss: COGNITO,
      sub: UUID,
      client_id: '1example23456789',
      token_use: 'access',
      scope: 'aws.cognito.signin.user.admin',
      jti: UUID,
      username: 'ann',
    },
    tokens: {
      'an editor': [{ 'cognito:groups': ['editors'] }, EDITOR],
      'another application': [{ client_id: 'other' }, "audience mismatch in 'client_id'"],
      'another API': [{ aud: 'https://billing.example.com' }, 'audience mismatch'],
      'an ID token': [
        { aud: '1example23456789', client_id: undefined, token_use: 'id' },
        "missing or invalid 'client_id'",
      ],
    },
  },
  // https://github.com/firebase/firebase-admin-node/blob/04b2c547c8d7/src/auth/token-verifier.ts
  {
    name: 'Firebase',
    keysUrl:
      'https://www.googleapis.com/service_accounts/v1/jwk/securetoken@system.gserviceaccount.com',
    lifetimeSeconds: 3600,
    claims: {
      iss: 'https://securetoken.google.com/example-project',
      sub: 'tRcfmLH7o2XrNELi',
      aud: 'example-project',
      user_id: 'tRcfmLH7o2XrNELi',
      firebase: { identities: {}, sign_in_provider: 'password' },
    },
    tokens: {
      'an editor': [{ respcast: { roles: ['editor'] } }, EDITOR],
      'another project': [{ aud: 'other-project' }, 'audience mismatch'],
      'an anonymous sign-in': [
        { firebase: { identities: {}, sign_in_provider: 'anonymous' } },
        "'firebase.sign_in_provider' claim mismatch",
      ],
    },
  },
  // https://github.com/supabase/supabase/blob/61af5d5abdd9/apps/docs/content/guides/auth/jwt-fields.mdx
  {
    name: 'Supabase',
    keysUrl: 'https://example.supabase.co/auth/v1/.well-known/jwks.json',
    key: EC,
    lifetimeSeconds: 3600,
    claims: {
      iss: 'https://example.supabase.co/auth/v1',
      sub: UUID,
      aud: 'authenticated',
      role: 'authenticated',
      aal: 'aal1',
      session_id: UUID,
      email: 'ann@example.com',
      phone: '',
      is_anonymous: false,
      app_metadata: { provider: 'email' },
    },
    tokens: {
      'a role in user_metadata': [{ user_metadata: { role: 'editor' } }, MEMBER],
      'the audience anon': [{ aud: 'anon' }, 'audience mismatch'],
      'an anonymous sign-in': [{ is_anonymous: true }, "'is_anonymous' claim mismatch"],
      'an API key': [{ iss: 'supabase', role: 'anon', sub: undefined }, 'unknown issuer'],
    },
  },
  // https://github.com/clerk/clerk-docs/blob/03ffcd8938b2/docs/guides/sessions/session-tokens.mdx
  {
    name: 'Clerk',
    ...CLERK,
    tokens: {
      "an organization's admin": [{ o: { id: 'org_999', rol: 'admin' } }, MEMBER],
      'another origin': [{ azp: 'https://other.example.com' }, "audience mismatch in 'azp'"],
      'no azp': [{ azp: undefined }, "missing or invalid 'azp'"],
    },
  },
  {
    name: 'Organizations',
    base: 'Clerk',
    ...CLERK,
    tokens: {
      'a member': [
        { o: { id: 'org_123', rol: 'member' } },
        { subscribe: ['news', 'org:org_123:news'], publish: [] },
      ],
      'an admin': [
        { o: { id: 'org_123', rol: 'admin' } },
        { subscribe: ['news', 'org:org_123:news'], publish: ['org:org_123:news'] },
      ],
      "another organization's admin": [
        { o: { id: 'org_999', rol: 'admin' } },
        { subscribe: ['news', 'org:org_999:news'], publish: ['org:org_999:news'] },
      ],
      'a pending session': [{ sts: 'pending' }, "'sts' claim mismatch"],
    },
  },
  // https://github.com/okta/okta-developer-docs/blob/021698357fb2/packages/@okta/vuepress-site/docs/reference/api/oidc/index.md
  {
    name: 'Okta',
    keysUrl: 'https://example.okta.com/oauth2/default/v1/keys',
    header: { typ: undefined },
    lifetimeSeconds: 3600,
    claims: {
      iss: 'https://example.okta.com/oauth2/default',
      sub: 'ann@example.com',
      aud: 'api://default',
      ver: 1,
      jti: 'AT.example',
      cid: '0oaExamplePageClient',
      uid: '00u123',
      scp: ['openid', 'email'],
    },
    userId: '00u123',
    tokens: {
      'an editor': [{ groups: ['Everyone', 'Editors'] }, EDITOR],
      'a changed login name': [{ sub: 'ann.lee@example.com' }, MEMBER],
      'a requested scope': [{ scp: ['openid', 'respcast:role:editor'] }, MEMBER],
      'another API': [{ aud: 'api://other' }, 'audience mismatch'],
      'another application': [{ cid: '0oaOther' }, "'cid' claim mismatch"],
      'no user': [{ sub: '0oaExamplePageClient', uid: undefined }, "'uid' claim must be"],
      'an ID token': [
        { sub: '00u123', aud: '0oaExamplePageClient', cid: undefined, uid: undefined },
        'audience mismatch',
      ],
    },
  },
]

/** The words of each line of the configuration under a heading. */
function linesUnder(heading: string): string[][] {
  const section = PAGE.split(/\n#+ /).find((text) => text.startsWith(`${heading}\n`)) ?? ''
  const block = /```conf\n([^`]*)```/.exec(section)?.[1] ?? ''
  return block
    .trim()
    .split('\n')
    .map((line) => line.trim().split(' '))
}

/** Serves a provider's documents on loopback, and sends every `fetch` there. */
async function serveKeys({ claims: { iss }, keysUrl }: Provider): Promise<void> {
  const documents = new Map([
    [
      `/${iss.replace(/\/$/, '')}/.well-known/openid-configuration`,
      JSON.stringify({ issuer: iss, jwks_uri: keysUrl }),
    ],
    [`/${keysUrl}`, jwks(RSA, EC)],
  ])
  const server = createServer(({ url = '' }, response) => {
    response
      .writeHead(documents.has(url) ? 200 : 404, { connection: 'close' })
      .end(documents.get(url))
  })
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const realFetch = fetch
  vi.stubEnv('HTTPS_PROXY', '')
  vi.stubEnv('https_proxy', '')
  vi.stubGlobal('fetch', (url: string, init: RequestInit) =>
    realFetch(`http://127.0.0.1:${port}/${url}`, init),
  )
  open.onEnd(() => {
    vi.unstubAllGlobals()
    vi.unstubAllEnvs()
    server.close()
  })
}

function start(lines: readonly string[][]): Promise<TestGateway> {
  const directives: Record<string, string[][]> = {}
  for (const [name = '', ...words] of [...linesUnder('Set up'), ...lines])
    (directives[name] ??= []).push(words)
  return open.server({ issuer: false, directives })
}

/** The same configuration for the issuer `idp`. Users and the token size apply to all issuers. */
function asNamedIssuer(lines: readonly string[][]): string[][] {
  const renamed = lines.map(([name = '', ...words]) =>
    name === 'user' || name === 'jwt-max-token-size'
      ? [name, ...words]
      : ['issuer', 'idp', name.slice('jwt-'.length), ...words],
  )
  const hasDefaults = lines.some(([name]) => name === 'jwt-default-roles')
  return [
    ...renamed,
    ['issuer', 'idp', 'roles', ...(hasDefaults ? ['editor', 'org-*'] : ['member'])],
  ]
}

async function accessOf(session: RawClient): Promise<Access> {
  const allowed = async (command: string, ...rest: string[]): Promise<string[]> => {
    const channels: string[] = []
    for (const channel of CHANNELS) {
      session.command(command, channel, ...rest)
      session.command('PING', 'end')
      if (!(await session.takeUntil('end\r\n')).includes('-NOPERM')) channels.push(channel)
    }
    return channels
  }
  return { publish: await allowed('PUBLISH', 'hello'), subscribe: await allowed('SUBSCRIBE') }
}

describe.each([
  ['the default issuer', 'jwt', (lines: string[][]) => lines],
  ['a named issuer', 'jwt@idp', asNamedIssuer],
])('the guide, configured as %s', (_kind, prefix, configure) => {
  describe.each(PROVIDERS)('for $name', (provider) => {
    const { name, base, key = RSA, header, lifetimeSeconds, claims, tokens } = provider
    const { userId = claims.sub } = provider

    async function logIn(changes: object) {
      await serveKeys(provider)
      const server = await start(
        configure([...(base ? linesUnder(base) : []), ...linesUnder(name)]),
      )
      const iat = Math.floor(Date.now() / 1000)
      const token = tokenBy(key, { ...claims, iat, exp: iat + lifetimeSeconds, ...changes }, header)
      return { server, token, session: await open.webSocket(server, { token }) }
    }

    test('admits a member, and names and revokes it by its user ID', async () => {
      const { server, session } = await logIn({})
      await session.takeAccepted(`${prefix}:${userId}`)
      await session.subscribe(`user:${userId}`)
      expect(await accessOf(session)).toEqual(MEMBER)
      await ask(await open.tcp(server), 'TOKEN', 'REVOKE', 'SUB', userId)
      expect(await session.closed).toMatchObject({ code: 4403 })
    })

    test.each(Object.entries(tokens))('decides on %s', async (_token, [changes, expected]) => {
      const { server, token, session } = await logIn(changes)
      if (typeof expected === 'string') {
        expect(await session.closed).toMatchObject({ code: 4401 })
        expect((await server.core.explainer.explainToken(token)).rule).toContain(expected)
      } else {
        await session.takeAccepted(`${prefix}:${userId}`)
        expect(await accessOf(session)).toEqual(expected)
      }
    })
  })
})

test('every configuration in the guide is tested', () => {
  // `manual.test.ts` checks the configurations from this heading on.
  const [examples] = PAGE.split('## Configure an issuer\n')
  const headings = [...examples.matchAll(/^##+ (.*)$/gm)].map(([, heading]) => heading)
  expect(headings).toEqual(['Set up', ...PROVIDERS.map(({ name }) => name), 'Token functions'])
  expect(examples.match(/```conf/g)).toHaveLength(PROVIDERS.length + 1)
})

test('jwt-max-token-size lets a large token in by every route, and no larger one', async () => {
  const server = await open.server({
    directives: { 'jwt-max-token-size': '40kb', requirepass: 'secret' },
  })
  const padded = (bytes: number): Promise<string> =>
    server.mint('42', { channels: ['a'] }, { claims: { pad: 'x'.repeat(bytes) } })
  const token = await padded(30_000)
  const headers = { authorization: `Bearer ${token}` }
  for (const options of [{ token }, { headers }])
    await (await open.webSocket(server, options)).takeAccepted('jwt:42')

  const inBand = await open.webSocket(server)
  inBand.command('AUTH', 'jwt', token)
  await inBand.takeExactly('+OK\r\n')
  await inBand.takeAccepted('jwt:42')
  const tcp = await open.tcp(server)
  await tcp.assertReply(['AUTH', 'jwt', token], '+OK\r\n')
  expect(await ask(tcp, 'ACL', 'WHOAMI')).toBe('jwt:42')
  const events = await fetch(`${server.url}/events?channel=a`, { headers })
  expect(events.status).toBe(200)
  await events.body?.cancel()

  expect(await server.core.explainer.explainToken(await padded(31_000))).toMatchObject({
    rule: 'token is longer than 40960 bytes: raise jwt-max-token-size',
  })
})

test.each([
  ['jwt-subject-claim', 'oid'],
  ['jwt-require-claim', 'oid 42'],
])('CONFIG SET %s %s closes only the sessions that it changes', async (name, value) => {
  const server = await open.server()
  const logIn = async (oid: string) => {
    const token = await server.mint('42', { channels: ['a'] }, { claims: { oid } })
    const session = await open.webSocket(server, { token })
    await session.takeAccepted('jwt:42')
    return session
  }
  const [same, other] = [await logIn('42'), await logIn('7')]
  expect(await ask(await open.tcp(server), 'CONFIG', 'SET', name, value)).toBe('OK')
  await other.closed
  await same.subscribe('a')
})
