import type { ComponentChildren } from 'preact'
import { Choice, Field, Form } from './fields.tsx'
import { Problem } from './problem.tsx'
import { ActionError, messageOf } from '../model/errors.ts'
import { parseHex, plural, showTime } from '../model/format.ts'
import { numberOf } from '../model/reply.ts'
import { useSession } from '../model/session.ts'
import { useAction } from '../model/resource.ts'
import { useDraft } from '../model/draft.ts'
import { ActionButton } from './action-button.tsx'
import { ChannelLink } from './links.tsx'

const ENCODINGS = [
  ['text', 'Text'],
  ['json', 'JSON'],
  ['hex', 'Hex'],
] as const

/** Number of publishes that are listed. */
const MAX_SENT = 5

interface Sent {
  readonly id: number
  readonly atMs: number
  readonly channel: string | Uint8Array
  readonly kind: 'channel' | 'shard'
  readonly receivers: number
}

/** Publishes a message, and lists the last ones with their receivers. */
export function PublishForm(props: {
  readonly draftKey: string
  readonly command: 'PUBLISH' | 'SPUBLISH'
  readonly channel: string | Uint8Array
  /** A reason why this channel may not be published to. */
  readonly unless?: string | undefined
  /** Fields before the message. */
  readonly children?: ComponentChildren
}) {
  const { draftKey, command, channel } = props
  const session = useSession()
  const [payload, setPayload] = useDraft(`payload ${draftKey}`, '')
  const [encoding, setEncoding] = useDraft<'text' | 'json' | 'hex'>(`encoding ${draftKey}`, 'text')
  const [sent, setSent] = useDraft<readonly Sent[]>(`sent ${draftKey}`, [])
  const { error, run } = useAction()

  const publish = (): Promise<boolean> =>
    run(async () => {
      // Only checked: it is sent as typed.
      if (encoding === 'json') checkJson(payload)
      const bytes = encoding === 'hex' ? parseHex(payload) : payload
      if (bytes === undefined) throw new ActionError('Invalid hex: expected pairs of hex digits.')
      const receivers = numberOf(await session.send([command, channel, bytes])) ?? 0
      const id = (sent[0]?.id ?? 0) + 1
      const kind = command === 'SPUBLISH' ? 'shard' : 'channel'
      const latest: Sent = { id, atMs: Date.now(), channel, kind, receivers }
      setSent([latest, ...sent].slice(0, MAX_SENT))
    })
  return (
    <Form class="card stack" onSubmit={() => void publish()}>
      {props.children}
      <Field label="Message" wide>
        <textarea
          rows={Math.min(Math.max(payload.split('\n').length, 3), 16)}
          value={payload}
          spellcheck={false}
          onInput={(event) => setPayload(event.currentTarget.value)}
        />
      </Field>
      <div class="row">
        <ActionButton needs={command.toLowerCase()} unless={props.unless} class="primary">
          Publish
        </ActionButton>
        <Choice label="Encoding" value={encoding} options={ENCODINGS} onChange={setEncoding} />
        <span class="quiet small">{props.unless}</span>
      </div>
      <Problem error={error} />
      <div role="status" data-testid="published">
        <ol class="sent" aria-label="Published">
          {sent.map(({ id, atMs, channel: name, kind, receivers }) => (
            <li key={id}>
              <time>{showTime(atMs)}</time> <ChannelLink name={name} kind={kind} />{' '}
              {plural(receivers, 'receiver')}
            </li>
          ))}
        </ol>
      </div>
    </Form>
  )
}

function checkJson(payload: string): void {
  try {
    JSON.parse(payload)
  } catch (error) {
    throw new ActionError(`The message is not valid JSON. ${messageOf(error)}`)
  }
}
