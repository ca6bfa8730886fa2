import type { RespcastClient } from '../../client/client.ts'
import type { Emitter } from '../../client/emitter.ts'
import type { ConnectionState } from '../../client/types.ts'
import { loginText } from './error-text.ts'

/**
 * Reports why the whole client has no access, now and at each change.
 *
 * @returns A function that stops reporting.
 */
export function watchLoginError(
  client: Pick<RespcastClient, 'state' | 'on'>,
  report: (text: string | undefined) => void,
): () => void {
  let notice = ''
  let ban: string | undefined
  const take = (state: ConnectionState): void => {
    const short = loginText(state)
    // A close repeats the text of its notice, cut to fit.
    const text = short && notice.startsWith(short) ? notice : short
    // A banned client tries further tokens, during which the text must not flicker.
    if (state.status !== 'connecting' && state.status !== 'authenticating')
      ban = state.status === 'waiting' ? text : undefined
    report(text ?? ban)
  }
  const ends = [
    client.on('revoked', ({ message }) => (notice = message)),
    // Passive: listening does not prove that a component shows the text.
    (client as Pick<Emitter, 'on'>).on('state', take, true),
  ]
  take(client.state)
  return () => {
    for (const end of ends) end()
  }
}
