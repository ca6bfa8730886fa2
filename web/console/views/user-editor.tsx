import { useEffect, useMemo, useState } from 'preact/hooks'
import { hasInvisible } from '../../../shared/base/words.ts'
import { ActionButton, DeniedNote } from '../components/action-button.tsx'
import { changeBody } from '../components/affected.tsx'
import { Dialog } from '../components/dialog.tsx'
import type { Edit } from '../components/edit-warnings.tsx'
import { Choice, Field, Form, TextField } from '../components/fields.tsx'
import { Problem } from '../components/problem.tsx'
import {
  checkableRules,
  compareRules,
  isPasswordRule,
  otherRules,
  readUsers,
  splitRules,
  userKind,
  ruleWarnings,
} from '../model/access/acl-rules.ts'
import type { AclUser, RuleChange } from '../model/access/acl-rules.ts'
import { sendEdit } from '../model/access/admin-commands.ts'
import { affectedBy } from '../model/access/affected.ts'
import type { Affected } from '../model/access/affected.ts'
import type { Command } from '../model/commands.ts'
import { announce, confirm } from '../model/messages.ts'
import { useAction, useResource } from '../model/resource.ts'
import { useSession } from '../model/session.ts'
import type { Session } from '../model/session.ts'
import { useDraft } from '../model/draft.ts'
import { compareGrants, readCheck, rowsOf, rulesOfRows } from '../model/access/grants.ts'
import type { CheckedRules, GrantRow } from '../model/access/grants.ts'
import { go } from '../model/route.ts'
import { GrantRows } from './grant-rows.tsx'

/** Initial rules of a new role. */
const NEW_RULES =
  'off\nresetchannels\n-@all\n(resetchannels -@all +subscribe +psubscribe +ssubscribe &news:*)'

const MODES = [
  ['rows', 'Rows'],
  ['text', 'ACL text'],
] as const

const DELETION = {
  role: 'Tokens with this role lose the permissions it grants.',
  ceiling:
    "This removes only the limit on this user's tokens. It does not ban them: their connections close, and can reconnect.",
  user: "These connections will be closed. If this user is an issuer's ceiling, that issuer's tokens cannot log in without it.",
} as const

/** Unsaved contents of the editor. */
interface Draft {
  readonly name: string
  readonly text: string
  /** The rows as typed, if the text was made from them. */
  readonly rows?: readonly GrantRow[]
}

/** Editor of the rules of one user. The server checks them as they are typed, and nothing changes before it is confirmed. */
export function UserEditor(props: {
  /** Undefined: a new one. */
  readonly user: AclUser | undefined
  /** The one that a new one is a clone of. */
  readonly original: AclUser | undefined
  /** Names that are taken. */
  readonly names: readonly string[]
  readonly onSaved: (edit: Edit) => void
  readonly onClose: () => void
}) {
  const { user, original } = props
  const session = useSession()
  const initial = initialDraft(user, original)
  const [draft, setDraft] = useDraft<Draft | undefined>(
    `${user ? 'edit' : 'new'} user ${initial.name}`,
    undefined,
  )
  const current = draft ?? initial
  const { name, text } = current
  const [mode, setMode] = useState<'rows' | 'text'>('rows')
  const { error, run } = useAction()
  const rules = useMemo(() => splitRules(text), [text])
  const isBinary = (user ?? original)?.isBinary ?? false
  const hasRows = userKind(name) === 'role' && !isBinary
  const hidden = [name, ...rules].filter((word) => !isPasswordRule(word) && hasInvisible(word))
  const obstacle =
    (isBinary && 'These rules contain binary data. Edit them over RESP.') ||
    (!user && props.names.includes(name) && `${name} already exists.`)

  const act = (work: () => Promise<Edit | undefined>): Promise<boolean> =>
    run(async () => {
      const edit = await work()
      if (!edit) return
      setDraft(undefined)
      void session.loadPermissions()
      props.onSaved(edit)
      props.onClose()
    })
  return (
    <Dialog title={user ? user.name : 'New user, role or ceiling'} wide onClose={props.onClose}>
      <Form class="stack" onSubmit={() => void act(() => saveUser(session, name, rules))}>
        {!user && (
          <TextField
            label="Name"
            value={name}
            required
            onInput={(typed) => setDraft({ ...current, name: typed })}
          />
        )}
        {hasRows && <Choice label="Edit as" value={mode} options={MODES} onChange={setMode} />}
        {hasRows && mode === 'rows' ? (
          <RoleRows draft={current} onChange={setDraft} />
        ) : (
          <Field label="Rules (ACL SETUSER syntax)" wide>
            <textarea
              rows={10}
              value={text}
              spellcheck={false}
              autocomplete="off"
              autocapitalize="off"
              readOnly={isBinary}
              data-testid="rules"
              onInput={(event) => setDraft({ name, text: event.currentTarget.value })}
            />
          </Field>
        )}
        {hasRows && mode === 'text' && (
          <p class="quiet small">
            A role grants the same permissions whether it is <code>on</code> or <code>off</code>.
            Clients cannot log in as a role.
          </p>
        )}
        {obstacle && <p class="warn">{obstacle}</p>}
        {hidden.length > 0 && (
          <p class="warn">
            Contains invisible characters: <code>{hidden.join(' ')}</code>
          </p>
        )}
        {ruleWarnings(rules).map((warning) => (
          <p key={warning} class="caution" data-testid="rule-warning">
            {warning}
          </p>
        ))}
        <RuleCheck name={name} rules={rules} />
        <DeniedNote needs={['acl|setuser', 'acl|deluser']} />
        <Problem error={error} />
        <div class="dialog-footer">
          {user && user.name !== 'default' && (
            <ActionButton
              needs="acl|deluser"
              class="danger apart"
              onClick={() => void act(() => deleteUser(session, user.name))}
            >
              Delete
            </ActionButton>
          )}
          {draft && (
            <button
              type="button"
              onClick={({ currentTarget }) => {
                currentTarget.form?.querySelector<HTMLElement>('[type=submit]')?.focus()
                setDraft(undefined)
              }}
            >
              Discard changes
            </button>
          )}
          {user && (
            <ActionButton needs="acl|setuser" onClick={() => go('users', { clone: user.name })}>
              Clone
            </ActionButton>
          )}
          <ActionButton
            needs="acl|setuser"
            unless={obstacle || (user && text === initial.text && 'No changes')}
            class="primary"
            testId="save-user"
          >
            Save
          </ActionButton>
        </div>
      </Form>
    </Dialog>
  )
}

function initialDraft(user: AclUser | undefined, original: AclUser | undefined): Draft {
  if (user) return { name: user.name, text: user.rules.join('\n') }
  if (!original) return { name: 'role:', text: NEW_RULES }
  const rules = original.rules.filter((rule) => !isPasswordRule(rule))
  return { name: `${original.name}-copy`, text: rules.join('\n') }
}

/** A role as rows. The server turns the text into rows, since it knows categories and the order of rules. */
function RoleRows({
  draft,
  onChange,
}: {
  readonly draft: Draft
  readonly onChange: (draft: Draft) => void
}) {
  const session = useSession()
  const { name, text } = draft
  const source = draft.rows ? '' : text
  const { value, error } = useResource(() => checkRules(session, name, splitRules(source)), source)
  const rows = draft.rows ?? (value && rowsOf(value.grants))
  if (!rows) {
    return (
      <p class="quiet">
        {value || error !== undefined
          ? 'These rules can be edited as ACL text only.'
          : 'Loading ...'}
      </p>
    )
  }
  const kept = splitRules(text).filter((rule) => /^(on|off)$/i.test(rule))
  return (
    <GrantRows
      rows={rows}
      onChange={(changed) =>
        onChange({ name, rows: changed, text: [...kept, ...rulesOfRows(changed)].join('\n') })
      }
    />
  )
}

async function checkRules(
  session: Session,
  name: string,
  rules: readonly string[],
): Promise<CheckedRules> {
  const checkable = checkableRules(name, rules)
  if (checkable.length === 0) return { warnings: [], grants: [] }
  return readCheck(await session.send(['RESPCAST', 'CHECK', ...checkable], 'refresh'))
}

/**
 * Compares rules by their effect. Where the server may not be asked, or cannot check a user's rules, they are compared as text.
 *
 * @throws {RespcastError} The server refuses the rules of a role.
 */
async function changeOf(
  session: Session,
  name: string,
  before: readonly string[],
  after: readonly string[],
): Promise<RuleChange> {
  const isRole = userKind(name) === 'role'
  try {
    const [old, next] = await Promise.all([
      checkRules(session, name, before),
      checkRules(session, name, after),
    ])
    const change = compareGrants(old.grants, next.grants, isRole)
    if (isRole) return change
    const { added, removed } = compareRules(otherRules(before), otherRules(after))
    return { added: [...added, ...change.added], removed: [...removed, ...change.removed] }
  } catch (error) {
    if (isRole && session.permissions.whyNot('respcast|check') === undefined) throw error
    return compareRules(before, after)
  }
}

/** Pause after which typing counts as finished. Milliseconds. */
const PAUSE_MS = 350

/** Checks rules on the server while they are typed, and shows its warnings. */
function RuleCheck(props: { readonly name: string; readonly rules: readonly string[] }) {
  const session = useSession()
  const text = checkableRules(props.name, props.rules).join('\n')
  const [settled, setSettled] = useState(text)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), PAUSE_MS)
    return () => clearTimeout(timer)
  }, [text])
  const check = useResource(() => checkRules(session, props.name, splitRules(settled)), settled)
  // The warnings are about roles.
  const warnings = userKind(props.name) === 'role' ? (check.value?.warnings ?? []) : []
  if (check.error !== undefined) return <Problem error={check.error} />
  return (
    <div class="check-result" role="status" data-testid="rule-check">
      {check.value && <p class="good">The rules are valid.</p>}
      {warnings.map((warning) => (
        <p key={warning} class="warn">
          {warning}
        </p>
      ))}
    </div>
  )
}

/**
 * Asks for confirmation, with the changes and the affected connections, then replaces the rules of a user.
 *
 * @returns Undefined if it was canceled.
 * @throws {RespcastError} As {@link Session.send}.
 */
async function saveUser(
  session: Session,
  name: string,
  rules: readonly string[],
): Promise<Edit | undefined> {
  // Somebody may have changed the user since the editor was opened, and saving replaces that too.
  const users = session.permissions.whyNot('acl|list')
    ? []
    : readUsers(await session.send(['ACL', 'LIST']))
  const before = users.find((user) => user.name === name)?.rules ?? []
  const change = await changeOf(session, name, before, rules)
  const command: Command = ['ACL', 'SETUSER', name, 'reset', ...rules]
  const confirmed = await confirm({
    title: `Save ${name}?`,
    body: changeBody(await reach(session, name), consequence(name), change),
    commands: [command],
    action: 'Save',
  })
  if (!confirmed) return undefined
  const warnings = await sendEdit(session, command)
  announce(`${name} saved`)
  return { name, warnings }
}

/**
 * Asks for confirmation, with the affected connections, then deletes a user.
 *
 * @returns Undefined if it was canceled.
 * @throws {RespcastError} As {@link Session.send}.
 */
async function deleteUser(session: Session, name: string): Promise<Edit | undefined> {
  const command: Command = ['ACL', 'DELUSER', name]
  const confirmed = await confirm({
    title: `Delete ${name}?`,
    body: changeBody(await reach(session, name), DELETION[userKind(name)]),
    commands: [command],
    action: 'Delete',
    isDanger: true,
  })
  if (!confirmed) return undefined
  const warnings = await sendEdit(session, command)
  announce(`${name} deleted`)
  return { name, warnings }
}

function consequence(name: string): string {
  return userKind(name) === 'user'
    ? 'Connections with subscriptions that are no longer allowed will be closed immediately.'
    : 'Connections are re-authorized immediately. Those with subscriptions that are no longer allowed will be closed.'
}

/** The affected connections; undefined if they cannot be determined, which does not prevent a change. */
async function reach(session: Session, name: string): Promise<Affected | undefined> {
  try {
    return await affectedBy(session, name)
  } catch {
    return undefined
  }
}
