// Derives the commands that talk to a running server from the table of operations.

import { PATTERN } from '../../../../shared/operations/channel-target.ts'
import { CHANNEL } from '../../../../shared/operations/fields.ts'
import type { Operation } from '../../../../shared/operations/operation.ts'
import { boolean, object, type JsonSchema } from '../../../../shared/operations/schema.ts'
import {
  OPERATION_NAMES,
  operationOf,
  type OperationName,
} from '../../../../shared/operations/table.ts'
import type { DirectiveName } from '../../../foundation/config/directives.ts'
import { BENCH } from '../bench/options.ts'
import { DOCTOR } from '../doctor/options.ts'
import type { Command, Flag, Operand } from '../syntax/command.ts'

/** An operation's argument, as a flag or by position. */
export interface Parameter extends Flag {
  /** Its name in the operation's input. */
  readonly key: string
  readonly schema: JsonSchema
  readonly isRequired: boolean
  /** The value `-` stands for standard input. */
  readonly readsInput: boolean
}

/** The row of a command for a running server. */
export interface Syntax extends Command, Pick<Operation, 'example'> {
  readonly operation: OperationName | 'tail' | 'bench' | 'doctor'
  /** The operation's arguments among the operands. */
  readonly positional: readonly Parameter[]
  /** The operation's arguments among the flags. */
  readonly named: readonly Parameter[]
}

/** The placeholder of a flag that takes seconds, or a number with a unit. */
export const DURATION = '<duration>'

/** The flag for `pattern: false`. */
export const NO_PATTERN = '--no-pattern'

/** The flags of all these commands. */
export const SHARED_FLAGS: readonly Flag[] = [
  { name: '--json', text: 'Print results and errors as JSON.' },
  {
    name: '--url',
    value: '<url>',
    text: 'Act at this HTTP URL, except in bench. Default: RESPCAST_URL.',
  },
  { name: '--user', value: '<name>', text: 'Log in as this ACL user.' },
  {
    name: '--password-file',
    value: '<path>',
    text: 'Read the password from this file instead of requirepass or the environment.',
    completes: 'files',
  },
]

/** The directives that lead to the server. Any other would be ignored, such as the `timeout` of `ban 42 --timeout 60`. */
export const CONNECTION_DIRECTIVES: readonly DirectiveName[] = [
  'bind',
  'port',
  'tls-port',
  'tls-cert-file',
  'tls-client-cert-file',
  'tls-client-key-file',
  'tls-client-key-file-pass',
  'requirepass',
  'include',
]

const AT_URL = `At a URL, the login is RESPCAST_USERNAME (backend by default) with RESPCAST_PASSWORD. If that is not set, or the URL
  ends in /admin, it is admin with RESPCAST_ADMIN_PASSWORD. tail and doctor mint their tokens with RESPCAST_JWT_SECRET.`

/** Help on what these commands have in common. */
export const CONNECTING: readonly string[] = [
  'Put -- before an argument that starts with a dash.',
  AT_URL,
  `A file, --bind, --port or --tls-port overrides RESPCAST_URL, and selects RESP. So does a loopback RESPCAST_URL with a port of this
  folder's server.`,
  `The RESP address comes from the configuration file, or from --bind and --port. TLS is used if port is 0 or you pass --tls-port. Without
  a file, the command uses ./respcast.conf if it exists, and otherwise the development profile. Next to the file .respcast/dev-key it keeps
  using that profile, unless you pass --password-file.`,
]

const FILE: Operand = { term: '[file]', text: "The server's configuration file." }

const GROUP: Record<Syntax['operation'], NonNullable<Command['group']>> = {
  publish: 'messages',
  position: 'messages',
  history: 'messages',
  read: 'messages',
  members: 'messages',
  channels: 'messages',
  tail: 'messages',
  recheck: 'moderation',
  recheckChannel: 'moderation',
  signOut: 'moderation',
  ban: 'moderation',
  unban: 'moderation',
  removeMember: 'moderation',
  mute: 'moderation',
  unmute: 'moderation',
  closeChannel: 'moderation',
  openChannel: 'moderation',
  deleteMessage: 'moderation',
  eraseHistory: 'moderation',
  revocations: 'moderation',
  undo: 'moderation',
  audit: 'moderation',
  explain: 'diagnostics',
  bench: 'diagnostics',
  doctor: 'diagnostics',
}

type Entry = Pick<Operation, 'summary' | 'input' | 'positional' | 'example'>

const TAIL: Entry = {
  summary: 'Prints live messages until you stop it.',
  input: object(
    { channel: { ...CHANNEL, description: 'A literal channel name, unless you pass --pattern.' } },
    { pattern: boolean('Treat the channel as a glob, and print the channel of each message.') },
  ),
  positional: ['channel'],
  example: { channel: 'room:7' },
}

/** One command for each operation, `tail`, `bench` and `doctor`. */
export const REMOTE_COMMANDS: readonly Syntax[] = [
  ...OPERATION_NAMES.map((name) => {
    // `--user` names the login.
    if (name === 'audit') return syntaxOf(name, { ...operationOf(name), positional: ['user'] })
    return name === 'publish' ? publishSyntax() : syntaxOf(name, operationOf(name))
  }),
  syntaxOf('tail', TAIL),
  syntaxOf('bench', BENCH),
  syntaxOf('doctor', DOCTOR),
]

/** Finds a command by its own name or that of its operation. */
export function findSyntax(word: string): Syntax | undefined {
  return REMOTE_COMMANDS.find(({ name, operation }) => word === name || word === operation)
}

/** Reports whether an operand takes all remaining arguments, as `channel=position` pairs. */
export function takesPairs({ schema }: Parameter): boolean {
  return schema.type === 'object'
}

function syntaxOf(operation: Syntax['operation'], entry: Entry): Syntax {
  const { properties = {}, required = [] } = entry.input
  const parameterOf = (key: string): Parameter => {
    const schema = properties[key] ?? {}
    const readsInput = key === 'payload' || key === 'token'
    const word = key === 'payload' ? 'message' : kebabCase(key)
    return {
      key,
      schema,
      readsInput,
      name: entry.positional.includes(key) ? word : `--${word}`,
      value: key === 'duration' ? DURATION : placeholderOf(schema),
      text: `${schema.description}${readsInput ? ' Pass - to read standard input.' : ''}`,
      completes: key.endsWith('File') ? 'files' : schema.enum,
      isRequired: required.includes(key),
    }
  }
  const name = kebabCase(operation)
  const positional = entry.positional.map(parameterOf)
  const named = Object.keys(properties)
    .filter((key) => !entry.positional.includes(key))
    .map(parameterOf)
    .flatMap((flag) => (flag.key === 'seconds' ? [flag, withUnit(flag)] : [flag]))
    .flatMap((flag) => (flag.schema === PATTERN.pattern ? [flag, negated(flag)] : [flag]))
  const { summary, example } = entry
  const isAtUrl = operation === 'doctor'
  return {
    name,
    aliases: [operation],
    group: GROUP[operation],
    summary,
    operands: [...positional.map(operandOf), ...(isAtUrl ? [] : [FILE])],
    flags: [...named, ...SHARED_FLAGS],
    directives: CONNECTION_DIRECTIVES,
    notes: isAtUrl ? [AT_URL] : CONNECTING,
    examples: [exampleOf({ name, positional, named, example })],
    operation,
    example,
    positional,
    named,
  }
}

function withUnit(seconds: Parameter): Parameter {
  const text = 'The duration with a unit, such as 90s, 10m, 1h or 7d.'
  return { ...seconds, name: '--for', value: DURATION, text }
}

function negated(pattern: Parameter): Parameter {
  return { ...pattern, name: NO_PATTERN, text: 'Treat the channel as a literal name, even org:*.' }
}

/** A shell needs neither batches nor base64. */
function publishSyntax(): Syntax {
  const publish = operationOf('publish')
  const { messages: _, b64payload: __, ...properties } = publish.input.properties ?? {}
  return syntaxOf('publish', {
    ...publish,
    summary: 'Publishes a message, and prints the receiver count.',
    input: { ...publish.input, properties, required: publish.positional },
  })
}

function operandOf(parameter: Parameter): Operand {
  const { name, text, isRequired } = parameter
  if (takesPairs(parameter)) return { term: '<channel>=<position>...', text }
  return { term: isRequired ? `<${name}>` : `[${name}]`, text }
}

function exampleOf({
  name,
  positional,
  named,
  example,
}: Pick<Syntax, 'name' | 'positional' | 'named' | 'example'>): string {
  const wordsOf = (value: unknown): string[] =>
    typeof value === 'object'
      ? Object.entries(value ?? {}).map((pair) => pair.join('='))
      : [`${value as string | number}`]
  const byPosition = positional.flatMap(({ key }) => wordsOf(example[key] ?? null))
  const byFlag = Object.entries(example).flatMap(([key, value]) => {
    const flag = named.find((each) => each.key === key)
    return flag ? [flag.name, ...(flag.value ? wordsOf(value) : [])] : []
  })
  return [name, ...byPosition, ...byFlag]
    .map((word) => (/^[\w:=-]+$/.test(word) ? word : `'${word}'`))
    .join(' ')
}

function placeholderOf(schema: JsonSchema): string | undefined {
  if (schema.type === 'boolean') return undefined
  return schema.enum?.join('|') ?? (schema.type === 'integer' ? '<number>' : '<text>')
}

function kebabCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}
