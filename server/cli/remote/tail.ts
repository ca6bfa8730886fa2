import { utf8Text } from '../../../shared/bytes.ts'
import { textField } from '../../../shared/operations/fields.ts'
import { accepted, call } from '../../../shared/operations/operation.ts'
import { bytesOf, listOf, textOf } from '../../../shared/resp/shape.ts'
import type { RespValue } from '../../../shared/resp/types.ts'
import { jsonText, linesText } from '../terminal.ts'
import type { Invocation } from './arguments.ts'
import { Connection, NoResponse } from './connection.ts'
import type { Target } from './target.ts'

/**
 * Prints live messages until standard output is closed. It does not reconnect, which would hide a gap.
 *
 * @throws {BackendError} The subscription was rejected, or the connection ended.
 */
export async function tail(
  { input }: Invocation,
  findTarget: () => Target,
  isJson: boolean,
  report: (note: string) => void,
): Promise<void> {
  const channel = String(input['channel'])
  const connection = new Connection(findTarget, { isRepeatable: true })
  let isOutputClosed = false
  let resume = (): void => {}
  const onDrain = (): void => resume()
  const onError = (): void => {
    isOutputClosed = true
    connection.close()
    resume()
  }
  process.stdout.on('drain', onDrain).on('error', onError)
  try {
    await call(connection, input['pattern'] ? 'PSUBSCRIBE' : 'SUBSCRIBE', channel)
    report(
      `subscribed to ${input['pattern'] ? 'the pattern' : 'the channel'} ${channel}. Press Ctrl-C to stop.`,
    )
    for (;;) {
      const push = await connection.receive()
      if (isOutputClosed) return
      if (push === undefined) throw ended('connection')
      if (!process.stdout.write(lineOf(push, isJson)))
        await new Promise<void>((resolve) => (resume = resolve))
    }
  } finally {
    process.stdout.off('drain', onDrain).off('error', onError)
    connection.close()
  }
}

function lineOf(push: RespValue, isJson: boolean): string {
  const items = listOf(accepted(push))
  const kind = textOf(items[0])
  if (kind !== 'message' && kind !== 'pmessage') throw ended('subscription')
  const [channel, payload] = [bytesOf(items.at(-2)), bytesOf(items.at(-1))]
  if (isJson)
    return jsonText({ ...textField('channel', channel), ...textField('payload', payload) })
  return linesText([
    kind === 'message' ? utf8Text(payload) : `${utf8Text(channel)}  ${utf8Text(payload)}`,
  ])
}

function ended(what: string): NoResponse {
  return new NoResponse({ code: 'UNREACHABLE', message: `the ${what} has ended`, retry: true })
}
