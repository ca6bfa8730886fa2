import { BackendError, badArgument } from '../../../../shared/operations/error.ts'
import type { Link } from '../../../../shared/operations/operation.ts'
import { exactness } from '../../../../shared/operations/publish.ts'
import type { Schema } from '../../../../shared/operations/schema.ts'
import { operationOf, type OperationName } from '../../../../shared/operations/table.ts'
import { ShapeError } from '../../../../shared/protocol/resp/shape.ts'
import { problemIn } from '../../../../shared/protocol/texts.ts'
import { withRemedies } from '../../../net/api/remedies.ts'
import { prepareOperations, runOperation } from '../../../net/api/run.ts'
import { sleep, systemClock } from '../../../foundation/base/clock.ts'
import { decodeTextFile } from '../../../foundation/base/text-encoding.ts'
import { displayText, jsonText } from '../terminal.ts'
import { invoke, type Api } from './api.ts'
import type { Invocation } from './arguments.ts'
import { Connection } from './connection.ts'
import type { Destination } from './destination.ts'
import type { Target } from './target.ts'

type Fields = Record<string, unknown>

/** Runs an operation, and prints its result. @throws {BackendError} */
export async function perform(
  name: OperationName,
  invocation: Invocation,
  destination: Destination,
  isJson: boolean,
): Promise<void> {
  const operation = operationOf(name)
  const { remote } = destination
  const { input } = invocation
  try {
    const result = await (remote
      ? overHttp(name, input, () => destination.api(remote))
      : overResp(name, input, () => destination.resp()))
    process.stdout.write(isJson ? jsonText(result) : displayText(operation.show(result, input)))
  } catch (error) {
    throw error instanceof BackendError ? renamed(error, invocation) : error
  }
  if (operation.input.properties?.['beforeMs'] && !input['dryRun']) await nextSecond()
}

/** Checks the arguments of a command that is not an operation. @throws {BackendError} */
export async function validInput<Input>(
  schema: Schema<Input>,
  invocation: Invocation,
): Promise<Input> {
  const validate = await prepareOperations()
  try {
    validate(schema, invocation.input)
    return invocation.input as Input
  } catch (error) {
    throw error instanceof BackendError ? renamed(error, invocation) : error
  }
}

function overResp(name: OperationName, input: Fields, findTarget: () => Target): Promise<Fields> {
  const operation = operationOf(name)
  const { repeat } = operation
  let target: Target | undefined
  const link = new Connection(() => (target = findTarget()), {
    waitMs: operation.waitMs?.(input),
    isRepeatable: repeat === undefined || (repeat === 'with-id' && 'id' in input),
  })
  const marked = async (published: Fields): Promise<Fields> => ({
    ...published,
    ...exactness(!(target?.hasUpstream || (await reportsUpstream(link)))),
  })
  const result =
    name === 'publish' ? publish(input, link).then(marked) : runOperation(name, input, link)
  return result.finally(() => link.close())
}

/** Asks a server that may have been started without a configuration file. Other users may lack INFO, and each denial is logged. */
async function reportsUpstream(link: Link): Promise<boolean> {
  if (link.user !== 'default') return false
  // The message is already published, so nothing may fail the command.
  const reply = await link.send(['INFO', 'upstream']).catch(() => null)
  return reply instanceof Uint8Array && reply.length > 0
}

/** First runs the operation here up to its first command, so that invalid arguments never reach the network. */
async function overHttp(name: OperationName, input: Fields, findApi: () => Api): Promise<Fields> {
  await new Promise<unknown>((resolve, reject) => {
    const unanswered: Link = { send: (command) => new Promise(() => resolve(command)) }
    runOperation(name, input, unanswered).then(resolve, reject)
  })
  return invoke(findApi(), name, input)
}

/** The arguments, with standard input. It reads a stream, because `readFileSync(0)` fails on a non-blocking pipe that is still empty. */
export async function inputOf({ input, piped }: Invocation): Promise<Fields> {
  if (piped === undefined) return input
  const bytes = Buffer.concat((await process.stdin.toArray()) as Buffer[])
  return {
    ...input,
    [piped]: piped === 'payload' ? bytes : decodeTextFile(bytes, 'standard input').trim(),
  }
}

/** Exempts the channel and payload from the schema: like PUBLISH, the command takes any name and any bytes. */
async function publish({ channel, payload, ...options }: Fields, link: Link): Promise<Fields> {
  const operation = operationOf('publish')
  if (Object.keys(options).length > 0) (await prepareOperations())(operation.input, options)
  const result = await operation.run(withRemedies(link, operation.commands), {
    channel,
    payload,
    ...options,
  })
  if (!Number.isInteger(result['receivers'])) throw new ShapeError('expected a receiver count')
  return result
}

/** Names an invalid argument as the command line does. */
function renamed(error: BackendError, { names }: Invocation): BackendError {
  const { code, argument = '', message } = error
  const name = names.get(argument)
  if (code !== 'BADREQUEST' || name === undefined) return error
  return badArgument(name, problemIn(message, argument))
}

/** A token's `iat` is rounded down, so one that is minted within the second of a cutoff would be revoked too. */
async function nextSecond(): Promise<void> {
  const endMs = (Math.floor(systemClock.wallMs() / 1_000) + 1) * 1_000
  // A timer may fire a little early.
  while (systemClock.wallMs() < endMs) await sleep(endMs - systemClock.wallMs())
}
