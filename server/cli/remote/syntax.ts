// Derives the commands that talk to a running server from the table of operations.

import { CHANNEL } from '../../../shared/operations/fields.ts'
import type { Operation } from '../../../shared/operations/operation.ts'
import { boolean, object, type JsonSchema } from '../../../shared/operations/schema.ts'
import {
  OPERATION_NAMES,
  operationOf,
  type OperationName,
} from '../../../shared/operations/table.ts'
import type { DirectiveName } from '../../config/directives.ts'
import { BENCH } from '../bench/options.ts'
import { DOCTOR } from '../doctor/options.ts'

/** A flag, as help shows it. */
export interface Flag {
  /** With its dashes. */
  readonly name: string
  /** A placeholder for its value. A switch has none. */
  readonly value?: string | undefined
  readonly text: string
}

/** An operation's argument, as a flag or by position. */
export interface Parameter extends Flag {
  /** Its name in the operation's input. */
  readonly key: string
  readonly schema: JsonSchema
  readonly isRequired: boolean
  /** The value `-` stands for standard input. */
  readonly readsInput: boolean
}

/** The arguments of a command. */
export interface Syntax extends Pick<Operation, 'summary' | 'example'> {
  /** In kebab case. */
  readonly name: string
  readonly operation: OperationName | 'tail' | 'bench' | 'doctor'
  readonly operands: readonly Parameter[]
  readonly flags: readonly Parameter[]
}

/** The placeholder of a flag that takes seconds, or a number with a unit. */
export const DURATION = '<duration>'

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
    const syntax = syntaxOf(name, operationOf(name))
    return name === 'publish' ? forOneMessage(syntax) : syntax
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

function syntaxOf(
  operation: Syntax['operation'],
  { summary, example, input, positional }: Entry,
): Syntax {
  const { properties = {}, required = [] } = input
  const parameterOf = (key: string): Parameter => {
    const schema = properties[key] ?? {}
    const readsInput = key === 'payload' || key === 'token'
    return {
      key,
      schema,
      readsInput,
      name: `${positional.includes(key) ? '' : '--'}${kebabCase(key)}`,
      value: key === 'duration' ? DURATION : placeholderOf(schema),
      text: `${schema.description}${readsInput ? ' Pass - to read standard input.' : ''}`,
      isRequired: required.includes(key),
    }
  }
  const flags = Object.keys(properties)
    .filter((key) => !positional.includes(key))
    .map(parameterOf)
    .flatMap((flag) => (flag.key === 'seconds' ? [flag, withUnit(flag)] : [flag]))
  return {
    name: kebabCase(operation),
    operation,
    summary,
    example,
    operands: positional.map(parameterOf),
    flags,
  }
}

function withUnit(seconds: Parameter): Parameter {
  const text = 'The duration with a unit, such as 90s, 10m, 1h or 7d.'
  return { ...seconds, name: '--for', value: DURATION, text }
}

/** A shell needs neither batches nor base64. */
function forOneMessage(publish: Syntax): Syntax {
  return {
    ...publish,
    summary: 'Publishes a message, and prints the receiver count.',
    operands: publish.operands.map((operand) => ({
      ...operand,
      name: operand.key === 'payload' ? 'message' : operand.name,
      isRequired: true,
    })),
    flags: publish.flags.filter(({ key }) => key !== 'messages' && key !== 'b64payload'),
  }
}

function placeholderOf(schema: JsonSchema): string | undefined {
  if (schema.type === 'boolean') return undefined
  return schema.enum?.join('|') ?? (schema.type === 'integer' ? '<number>' : '<text>')
}

function kebabCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}
