import { utf8Bytes } from '../../../shared/base/bytes.ts'
import type { SubscriptionKind } from '../../client/index.ts'
import { Form, SelectField, TextField } from '../components/fields.tsx'
import { ActionButton } from '../components/action-button.tsx'
import { Feed } from '../components/feed.tsx'
import { ChannelLink } from '../components/links.tsx'
import { ViewHeader } from '../components/view-header.tsx'
import { useSession } from '../model/session.ts'
import { SUBSCRIBE_COMMANDS, tailOf } from '../model/tail.ts'
import { useDraft } from '../model/draft.ts'

const KINDS = [
  ['pattern', 'Pattern'],
  ['channel', 'Channel'],
  ['shard', 'Shard channel'],
] as const satisfies readonly (readonly [SubscriptionKind, string])[]

/** Listens to a pattern, channel or shard channel, and shows its messages. */
export function TailView() {
  const tail = tailOf(useSession())
  const { target, status, problem } = tail.view.value
  const [kind, setKind] = useDraft<SubscriptionKind>('tail kind', target?.kind ?? 'pattern')
  const [name, setName] = useDraft('tail name', target?.label ?? '*')
  const isOn = tail.isOn.value
  return (
    <>
      <ViewHeader title="Tail" commands={Object.values(SUBSCRIBE_COMMANDS)} />
      <Form class="card fields" onSubmit={() => tail.start(kind, utf8Bytes(name))}>
        <SelectField label="Type" value={kind} options={KINDS} onChange={setKind} />
        <TextField label="Name" value={name} required isName wide onInput={setName} />
        <div class="row">
          <ActionButton needs={SUBSCRIBE_COMMANDS[kind].toLowerCase()} class="primary">
            {isOn ? 'Listen instead' : 'Listen'}
          </ActionButton>
          <button type="button" disabled={!isOn} onClick={() => tail.stop()}>
            Stop
          </button>
        </div>
      </Form>
      <p role="status" data-testid="tail-status" data-status={status}>
        {target && status === 'live' && (
          <>
            <span class="good">Listening</span> to {target.kind}{' '}
            <ChannelLink name={target.name} kind={target.kind} />
          </>
        )}
        {target && status === 'pending' && 'Subscribing ...'}
        {status === 'refused' && <span class="bad">{problem}</span>}
        {status === 'idle' && (
          <span class="quiet">
            While listening, the console counts as a subscriber and the server sends it a copy of
            each message.
          </span>
        )}
      </p>
      <Feed tail={tail} />
    </>
  )
}
