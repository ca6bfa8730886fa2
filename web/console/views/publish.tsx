import { SelectField, TextField } from '../components/fields.tsx'
import { PublishForm } from '../components/publish-form.tsx'
import { ViewHeader } from '../components/view-header.tsx'
import { useDraft } from '../model/draft.ts'

const COMMANDS = [
  ['PUBLISH', 'Channel'],
  ['SPUBLISH', 'Shard channel'],
] as const

/** Publishes one message. */
export function PublishView() {
  const [command, setCommand] = useDraft<'PUBLISH' | 'SPUBLISH'>('publish command', 'PUBLISH')
  const [channel, setChannel] = useDraft('publish channel', '')
  return (
    <>
      <ViewHeader
        title="Publish"
        commands={['PUBLISH channel message', 'SPUBLISH channel message']}
      />
      <PublishForm draftKey="publish" command={command} channel={channel}>
        <div class="fields">
          <SelectField label="To a" value={command} options={COMMANDS} onChange={setCommand} />
          <TextField label="Name" value={channel} required isName wide onInput={setChannel} />
        </div>
      </PublishForm>
    </>
  )
}
