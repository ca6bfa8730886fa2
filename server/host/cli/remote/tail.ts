import { utf8Text } from '../../../../shared/base/bytes.ts'
import { escapeGlob } from '../../../../shared/base/glob.ts'
import { textField } from '../../../../shared/operations/fields.ts'
import { accepted, call } from '../../../../shared/operations/operation.ts'
import { encodeCommand } from '../../../../shared/protocol/resp/command.ts'
import { bytesOf, listOf, textOf } from '../../../../shared/protocol/resp/shape.ts'
import { isPush, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { withRemedies } from '../../../net/api/remedies.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { jsonText, linesText } from '../terminal.ts'
import type { Invocation } from './arguments.ts'
import { Connection, NoResponse } from './connection.ts'
import { tokenSource } from './credentials.ts'
import type { Destination } from './destination.ts'
import { observe } from './observe.ts'

/**
 * Prints live messages until standard output is closed. It does not reconnect, which would hide a gap.
 *
 * @throws {BackendError} The subscription was rejected, or the connection ended.
 */
export async function tail(
  { input }: Invocation,
  destination: Destination,
  isJson: boolean,
  report: (note: string) => void,
): Promise<void> {
  const channel = String(input['channel'])
  const isPattern = input['pattern'] === true
  const { remote } = destination
  const grant = isPattern ? channel : escapeGlob(channel)
  const mint = remote && !remote.isAdmin ? tokenSource('tail', [grant]) : undefined
  const token = await mint?.()
  const refresh = (): void =>
    void mint?.().then((next) => connection.write(encodeCommand(['AUTH', 'jwt', next])))
  const onNotice = ([kind, event]: readonly string[]): void => {
    if (kind === 'gap') report('the gateway may have missed messages')
    if (kind === 'token' && event === 'expiring') refresh()
    if (kind === 'token' && event === 'outdated') {
      report('a recheck has outdated the token, so messages may be missed for a moment')
      // Tokens are dated in whole seconds, so one from this second would be outdated too.
      systemClock.after(1_000 - (systemClock.wallMs() % 1_000), refresh)
    }
  }
  const connection = new Connection(
    () => (remote ? destination.webSocket(remote, token) : destination.resp()),
    { isRepeatable: true, onNotice },
  )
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
    const command = isPattern ? 'PSUBSCRIBE' : 'SUBSCRIBE'
    if (token === undefined)
      await call(withRemedies(connection, [command.toLowerCase()]), command, channel)
    else if (isPattern) await call(connection, command, channel)
    else if (!(await observe(connection, channel)))
      report('a pattern subscription was denied, so presence counts this command as a member')
    report(
      `subscribed to ${isPattern ? 'the pattern' : 'the channel'} ${channel}. Press Ctrl-C to stop.`,
    )
    for (;;) {
      const push = await connection.receive()
      if (isOutputClosed) return
      if (push === undefined) throw ended('connection')
      // The reply to a token refresh.
      if (push === 'OK') continue
      if (!process.stdout.write(lineOf(push, isPattern, isJson)))
        await new Promise<void>((resolve) => (resume = resolve))
    }
  } finally {
    process.stdout.off('drain', onDrain).off('error', onError)
    connection.close()
  }
}

function lineOf(push: RespValue, isPattern: boolean, isJson: boolean): string {
  const items = isPush(push) ? push.items : listOf(accepted(push))
  const kind = textOf(items[0])
  if (kind !== 'message' && kind !== 'pmessage') throw ended('subscription')
  const [channel, payload] = [bytesOf(items.at(-2)), bytesOf(items.at(-1))]
  if (isJson)
    return jsonText({ ...textField('channel', channel), ...textField('payload', payload) })
  return linesText([isPattern ? `${utf8Text(channel)}  ${utf8Text(payload)}` : utf8Text(payload)])
}

function ended(what: string): NoResponse {
  return new NoResponse({ code: 'UNREACHABLE', message: `the ${what} has ended`, retry: true })
}
