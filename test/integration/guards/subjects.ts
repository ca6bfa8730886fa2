import { SESSION_COMMANDS } from '../../../server/access/acl/catalog.ts'
import type { Argument } from '../../../server/commands/command/argument.ts'
import { ALL_COMMANDS } from '../../../server/commands/command/commands.ts'
import type { CommandSpec } from '../../../server/commands/command/context.ts'
import type { ClientRoute } from '../../../server/net/http/client-routes/route.ts'
import { enabledGroups } from '../../../server/net/http/route-table.ts'
import { CHANNEL_COMMANDS } from '../../../server/access/token/grant/token-commands.ts'
import { encodeCommand } from '../../support/wire/resp-client.ts'
import { settingsOf } from '../../support/core/settings.ts'

/** The payload or state of every write. */
export const WRITTEN = 'written-by-the-subject'

/**
 * A command on one transport, or one way to use a route. Its requests come from what COMMAND DOCS and the OpenAPI document say, not from
 * its guards, so that a wrong description fails the matrix.
 */
export interface Subject {
  readonly label: string
  readonly transport: 'tcp' | 'websocket' | 'http' | 'sse'
  /** `asks`: it names a channel without needing permission for it. */
  readonly use: 'reads' | 'writes' | 'asks' | 'unsubscribes' | 'none'
  readonly spec?: CommandSpec
  encode(channel: string, token: string): Buffer
}

const CHANNEL_NAMES = ['channel', 'shardchannel', 'pattern']

/** Values that read everything, by argument name. */
const VALUES: Readonly<Record<string, string>> = {
  message: WRITTEN,
  state: WRITTEN,
  start: '-',
  end: '+',
  id: '0',
  cursor: '0',
  command: 'publish',
}

export function argumentNames(args: readonly Argument[] = []): string[] {
  return args.flatMap((arg) => [arg.name, ...argumentNames(arg.arguments)])
}

/** A request with the required arguments, and those optional ones that `given` has a value for. */
export function sampleOf(spec: CommandSpec, given: Readonly<Record<string, string[]>>): string[] {
  const isGiven = (arg: Argument) => argumentNames([arg]).some((name) => name in given)
  const wordsOf = (arg: Argument): string[] => {
    if (arg.optional && !isGiven(arg)) return []
    const { name, type, token, arguments: parts = [] } = arg
    const head = token === undefined ? [] : [token]
    if (type === 'pure-token') return head
    if (type === 'block') return [...head, ...parts.flatMap(wordsOf)]
    if (type === 'oneof') return [...head, ...wordsOf(parts.find(isGiven) ?? parts[0]!)]
    return [...head, ...(given[name] ?? [VALUES[name] ?? (type === 'integer' ? '3' : 'x')])]
  }
  return [...spec.name.split('|'), ...(spec.arguments ?? []).flatMap(wordsOf)]
}

function useOf({ name, arguments: args }: CommandSpec): Subject['use'] {
  const names = argumentNames(args)
  if (!names.some((one) => CHANNEL_NAMES.includes(one))) return 'none'
  if (/unsubscribe|unwatch/.test(name)) return 'unsubscribes'
  if (SESSION_COMMANDS.includes(name)) return 'asks'
  return names.some((one) => VALUES[one] === WRITTEN) ? 'writes' : 'reads'
}

function commandSubjects(spec: CommandSpec): Subject[] {
  const encode = (channel: string) =>
    encodeCommand(
      ...sampleOf(spec, Object.fromEntries(CHANNEL_NAMES.map((one) => [one, [channel]]))),
    )
  return (['tcp', 'websocket'] as const).map((transport) => ({
    label: `${spec.name} over ${transport}`,
    transport,
    use: useOf(spec),
    spec,
    encode,
  }))
}

function routeSubjects({ kind, url, operation }: ClientRoute): Subject[] {
  const method = kind === 'write' ? 'POST' : 'GET'
  const subject = (
    name: string,
    target: (channel: string) => string,
    body?: (channel: string) => string,
  ) => ({
    label: `${method} ${name}`,
    transport: kind === 'stream' ? ('sse' as const) : ('http' as const),
    use: kind === 'write' ? ('writes' as const) : ('reads' as const),
    encode: (channel: string, token: string) => {
      const text = body?.(channel) ?? (kind === 'write' ? WRITTEN : '')
      const headers = `Host: 127.0.0.1\r\nAuthorization: Bearer ${token}\r\nContent-Length: ${text.length}`
      return Buffer.from(
        `${method} ${target(encodeURIComponent(channel))} HTTP/1.1\r\n${headers}\r\n\r\n${text}`,
      )
    },
  })
  if (url.endsWith('/*')) return [subject(url, (channel) => url.replace('*', channel))]
  if (kind === 'write') {
    return [
      subject(
        url,
        () => url,
        (channel) => JSON.stringify({ channel, payload: WRITTEN }),
      ),
    ]
  }
  const { properties = {} } = (operation.querystring ?? {}) as {
    properties?: Record<string, { type: string }>
  }
  const lists = Object.keys(properties).filter((name) => properties[name]?.type === 'array')
  if (lists.length === 0) return [{ ...subject(url, () => url), use: 'none' }]
  return lists.map((name) =>
    subject(`${url}?${name}`, (channel) => `${url}?${name}=${channel}&after=0`),
  )
}

const REACHABLE = new Set([...SESSION_COMMANDS, ...CHANNEL_COMMANDS])

/** Everything that a token can reach. */
export const SUBJECTS: readonly Subject[] = [
  ...ALL_COMMANDS.filter(({ name, authorizedAs = name }) => REACHABLE.has(authorizedAs)).flatMap(
    commandSubjects,
  ),
  ...enabledGroups(settingsOf({ history: '*', presence: '*' })).flatMap(({ routes, path }) =>
    routes({} as never, path).flatMap(routeSubjects),
  ),
]
