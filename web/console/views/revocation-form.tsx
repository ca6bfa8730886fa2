import { AffectedList } from '../components/affected.tsx'
import { CommandList } from '../components/commands.tsx'
import { Field, Form, SelectField, TextField } from '../components/fields.tsx'
import { Problem } from '../components/problem.tsx'
import { sendChange } from '../model/access/admin-commands.ts'
import { previewOf } from '../model/access/affected.ts'
import { effectOf, effectText } from '../model/access/effect.ts'
import { plural } from '../model/format.ts'
import { announce, confirm } from '../model/messages.ts'
import { numberOf } from '../model/reply.ts'
import {
  EMPTY_FORM,
  KIND_TEXTS,
  optionsOf,
  REVOCATION_KINDS,
  revokeCommand,
  restrictionOf,
} from '../model/access/revocations.ts'
import type { Restriction, RevocationForm } from '../model/access/revocations.ts'
import { isStanding, standingText } from '../model/access/standing.ts'
import { useSession } from '../model/session.ts'
import { useAction, useInquiry } from '../model/resource.ts'
import { ActionButton } from '../components/action-button.tsx'
import { useDraft } from '../model/draft.ts'

/** Form of a revocation: previews the affected connections, and revokes after confirmation. */
export function RevocationFormCard({ onRevoked }: { readonly onRevoked: () => void }) {
  const session = useSession()
  const [form, setForm] = useDraft<RevocationForm>('revocation form', EMPTY_FORM)
  const preview = useInquiry((asked: RevocationForm, source) =>
    previewOf(session, revokeCommand(asked, true), source),
  )
  const { error, run, clear } = useAction()
  const [field, explanation] = KIND_TEXTS[form.kind]
  const restriction = restrictionOf(form, session.nowMs)
  const change = (changed: Partial<RevocationForm>): void => {
    setForm({ ...form, ...changed })
    preview.ask(undefined)
    clear()
  }

  const revoke = async (): Promise<void> => {
    preview.ask(undefined)
    const affected = await previewOf(session, revokeCommand(form, true))
    const command = revokeCommand(form, false)
    const confirmed = await confirm({
      title: `Revoke ${form.kind} ${form.target}`.trimEnd() + '?',
      body: (
        <>
          <FormEffect restriction={restriction} />
          <AffectedList affected={affected} />
        </>
      ),
      commands: [command],
      action: 'Revoke',
      isDanger: true,
    })
    if (!confirmed) return
    const { reply, caveat } = await sendChange(session, command).finally(onRevoked)
    const hit =
      reply === undefined ? '' : `: ${plural(numberOf(reply) ?? 0, 'live connection')} affected`
    const standing = isStanding(restriction, 0) && (await standingText(session, restriction))
    announce(`Revoked${hit}. ${standing || ''}`.trimEnd(), caveat)
    setForm({ ...EMPTY_FORM, kind: form.kind })
  }

  return (
    <Form
      class="card stack"
      onSubmit={() => {
        clear()
        preview.ask(form)
      }}
    >
      <div class="fields">
        <SelectField
          label="Revoke"
          value={form.kind}
          options={REVOCATION_KINDS.map((kind) => [kind, kindLabel(kind)] as const)}
          onChange={(kind) =>
            change({ kind, hard: false, lasts: kind === 'CHANNEL' ? 'ttl' : 'default' })
          }
        />
        {field !== '' && (
          <TextField
            label={field}
            wide
            required
            isName
            value={form.target}
            onInput={(target) => change({ target })}
          />
        )}
      </div>
      <p class="quiet">{explanation}</p>
      <RevocationOptions form={form} onChange={change} />
      <div class="fields">
        <Field label="Reason (for the audit log)" wide>
          <input
            value={form.reason}
            onInput={(event) => change({ reason: event.currentTarget.value })}
          />
        </Field>
        <Field label="Message (sent to the client)" wide>
          <input
            value={form.message}
            onInput={(event) => change({ message: event.currentTarget.value })}
          />
        </Field>
      </div>
      {(form.target !== '' || field === '') && <FormEffect restriction={restriction} />}
      <CommandList commands={[revokeCommand(form, false)]} />
      <div class="row">
        <ActionButton needs="token|revoke">Preview</ActionButton>
        <ActionButton
          needs="token|revoke"
          class="danger"
          testId="revoke"
          onClick={(button) => {
            if (button.form?.reportValidity()) void run(revoke)
          }}
        >
          Revoke ...
        </ActionButton>
      </div>
      <div role="status" data-testid="preview">
        {preview.value && <AffectedList affected={preview.value} />}
      </div>
      <Problem error={error ?? preview.error} />
    </Form>
  )
}

function FormEffect({ restriction }: { readonly restriction: Restriction }) {
  return (
    <p class="caution" data-testid="form-effect">
      {effectText(effectOf(restriction, 0))}
      {restriction.beforeMs !== undefined &&
        ' This is a sign-out, whatever its duration. To ban, also reject new tokens.'}
      {restriction.only === 'publish' && ' No connection is closed, so none counts as affected.'}
    </p>
  )
}

function kindLabel(kind: RevocationForm['kind']): string {
  const [field] = KIND_TEXTS[kind]
  return field === '' ? 'Everything (ALL)' : `${field} (${kind})`
}

const SCOPES = [
  ['', 'everyone'],
  ['SUB', 'one subject'],
  ['ROLE', 'one role'],
  ['GROUP', 'one group'],
] as const

const DIRECTIONS = [
  ['', 'subscribing and publishing'],
  ['SUBSCRIBE', 'subscribing only'],
  ['PUBLISH', 'publishing only'],
] as const

/** The options of TOKEN REVOKE that its kind takes. */
function RevocationOptions(props: {
  readonly form: RevocationForm
  readonly onChange: (changed: Partial<RevocationForm>) => void
}) {
  const { form, onChange } = props
  const takes = optionsOf(form.kind)
  // A revocation without an issue time needs a duration.
  const mustSay = takes.channel || (takes.issueTime && form.hard)
  const usual = form.kind === 'KID' || form.kind === 'KEY' ? 'permanent' : 'maximum token lifetime'
  const durations = [
    ...(mustSay ? [] : ([['default', usual]] as const)),
    ['ttl', 'custom (seconds)'],
    ['persist', 'until undone'],
  ] as const
  return (
    <div class="fields">
      {takes.channel && (
        <SelectField
          label="Applies to"
          value={form.forKind}
          options={SCOPES}
          onChange={(forKind) => onChange({ forKind })}
        />
      )}
      {takes.channel && form.forKind !== '' && (
        <TextField
          label="Name"
          value={form.forName}
          required
          isName
          onInput={(forName) => onChange({ forName })}
        />
      )}
      {takes.channel && (
        <SelectField
          label="Operations"
          value={form.only}
          options={DIRECTIONS}
          onChange={(only) => onChange({ only })}
        />
      )}
      {takes.from && (
        <TextField
          label="Issuer"
          placeholder="any"
          value={form.from}
          onInput={(from) => onChange({ from })}
        />
      )}
      {takes.issueTime && !form.hard && (
        <Field label="Issued up to">
          <input
            type="datetime-local"
            step={1}
            value={form.before}
            onInput={(event) => onChange({ before: event.currentTarget.value })}
          />
        </Field>
      )}
      <SelectField
        label="Duration"
        value={form.lasts}
        options={durations}
        onChange={(lasts) => onChange({ lasts })}
      />
      {form.lasts === 'ttl' && (
        <Field label="Seconds">
          <input
            type="number"
            min={1}
            required
            value={form.ttlSeconds}
            onInput={(event) => onChange({ ttlSeconds: event.currentTarget.value })}
          />
        </Field>
      )}
      {takes.issueTime && (
        <label class="check">
          <input
            type="checkbox"
            checked={form.hard}
            onChange={(event) => {
              const hard = event.currentTarget.checked
              // A ban's duration is usually too short for a sign-out.
              const timed = hard ? 'ttl' : 'default'
              onChange({ hard, lasts: form.lasts === 'persist' ? 'persist' : timed })
            }}
          />
          Ban: also reject new tokens (HARD)
        </label>
      )}
    </div>
  )
}
