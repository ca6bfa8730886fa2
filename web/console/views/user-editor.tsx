import { useEffect, useMemo, useState } from 'preact/hooks'
import { hasInvisible } from '../../../shared/base/words.ts'
import { ActionButton, DeniedNote } from '../components/action-button.tsx'
import { RuleDiff } from '../components/affected.tsx'
import { Dialog } from '../components/dialog.tsx'
import type { Edit } from '../components/edit-warnings.tsx'
import { Choice, Field, Form, TextField } from '../components/fields.tsx'
import { Problem } from '../components/problem.tsx'
import {
  checkableRules,
  compareRules,
  isPasswordRule,
  splitRules,
  userKind,
  ruleWarnings,
} from '../model/access/acl-rules.ts'
import type { AclUser } from '../model/access/acl-rules.ts'
import { checkRules, loginObstacle, OWN_ACCESS } from '../model/access/user-edits.ts'
import { hexText } from '../model/format.ts'
import { useAction, useResource } from '../model/resource.ts'
import { useSession } from '../model/session.ts'
import { useDraft } from '../model/draft.ts'
import { rowsOf, rulesOfRows } from '../model/access/grants.ts'
import type { GrantRow } from '../model/access/grants.ts'
import { go } from '../model/route.ts'
import { deleteUser, saveUser } from './user-questions.tsx'
import { GrantRows } from './grant-rows.tsx'

/** The initial rules of each kind, which follow the name until they are edited. */
const NEW_RULES = {
  role: 'off\nresetchannels\n-@all\n(resetchannels -@all +subscribe +psubscribe +ssubscribe &news:*)',
  user: 'on\nresetchannels\n&news:*\n-@all\n+@connection\n-@dangerous\n+info\n+@pubsub',
  ceiling: 'on\nallchannels\n+@all',
} as const

const MODES = [
  ['rows', 'Rows'],
  ['text', 'ACL text'],
] as const

/** Unsaved contents of the editor. */
interface Draft {
  readonly name: string
  readonly text: string
  /** The rows as typed, if the text was made from them. */
  readonly rows?: readonly GrantRow[] | undefined
  /** Replaces the passwords in the text, unless it is empty. */
  readonly password: string
  /** The stored rules that the edit started from; undefined for a new user. */
  readonly base: readonly string[] | undefined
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
  /** A save failed, perhaps because the rules were changed elsewhere. */
  readonly onConflict: () => void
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
  const { name, text, password, base } = current
  const [mode, setMode] = useState<'rows' | 'text'>('rows')
  const { error, run, clear } = useAction()
  const rules = useMemo(() => {
    const typed = splitRules(text)
    if (password === '' || userKind(name) !== 'user') return typed
    return [...typed.filter((rule) => !isPasswordRule(rule)), `>${password}`]
  }, [name, text, password])
  const elsewhere =
    user && base?.join('\n') !== initial.text && compareRules(base ?? [], user.rules)
  const noLogin = loginObstacle(name, rules)
  const rename = (typed: string): void => {
    const isUntouched = text === NEW_RULES[userKind(name)]
    setDraft({ ...current, name: typed, text: isUntouched ? NEW_RULES[userKind(typed)] : text })
  }
  const isBinary = (user ?? original)?.isBinary ?? false
  const hasRows = userKind(name) === 'role' && !isBinary
  const hidden = [name, ...rules].filter((word) => !isPasswordRule(word) && hasInvisible(word))
  const obstacle =
    (isBinary && 'These rules contain binary data. Edit them over RESP.') ||
    (!user && props.names.includes(name) && `${name} already exists.`)

  const act = async (work: () => Promise<Edit | undefined>): Promise<void> => {
    const isDone = await run(async () => {
      const edit = await work()
      if (!edit) return
      setDraft(undefined)
      void session.loadPermissions()
      props.onSaved(edit)
      props.onClose()
    })
    if (!isDone) props.onConflict()
  }
  return (
    <Dialog title={user ? user.name : 'New user, role or ceiling'} wide onClose={props.onClose}>
      <Form class="stack" onSubmit={() => void act(() => saveUser(session, name, base, rules))}>
        {!user && <TextField label="Name" value={name} required isName onInput={rename} />}
        {!user && (
          <p class="quiet small">
            A role's name begins with <code>role:</code>, and that of a token user's ceiling with{' '}
            <code>jwt:</code>. Any other name is a user who logs in with a password.
          </p>
        )}
        {elsewhere && (
          <div class="caution" role="alert" data-testid="conflict">
            <p>
              <strong>{name} was changed elsewhere while you were editing.</strong> Saving would
              undo that. Press <i>Discard changes</i>, then edit the current rules.
            </p>
            <RuleDiff change={elsewhere} />
          </div>
        )}
        {userKind(name) === 'user' && !isBinary && (
          <PasswordField
            label={user ? 'New password (replaces the current ones)' : 'Password'}
            value={password}
            onInput={(typed) => setDraft({ ...current, password: typed })}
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
              onInput={(event) =>
                setDraft({ ...current, text: event.currentTarget.value, rows: undefined })
              }
            />
          </Field>
        )}
        {hasRows && mode === 'text' && (
          <p class="quiet small">
            A role grants the same permissions whether it is <code>on</code> or <code>off</code>.
            Clients cannot log in as a role.
          </p>
        )}
        {user?.name === session.user && (
          <p class="quiet small">This is your own user. {OWN_ACCESS}</p>
        )}
        {obstacle && <p class="warn">{obstacle}</p>}
        {hidden.length > 0 && (
          <p class="warn">
            Contains invisible characters: <code>{hidden.join(' ')}</code>
          </p>
        )}
        {[...ruleWarnings(rules), ...(noLogin && name ? [noLogin] : [])].map((warning) => (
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
              unless={user.name === session.user && OWN_ACCESS}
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
                clear()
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
            unless={
              obstacle ||
              (elsewhere && `${name} was changed elsewhere.`) ||
              (user && text === initial.text && password === '' && 'No changes')
            }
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
  if (user) return { name: user.name, text: user.rules.join('\n'), password: '', base: user.rules }
  if (!original) return { name: 'role:', text: NEW_RULES.role, password: '', base: undefined }
  const rules = original.rules.filter((rule) => !isPasswordRule(rule))
  return { name: `${original.name}-copy`, text: rules.join('\n'), password: '', base: undefined }
}

/** The password is shown, because the server keeps only its hash. */
function PasswordField(props: {
  readonly label: string
  readonly value: string
  readonly onInput: (password: string) => void
}) {
  const generate = (): void =>
    props.onInput(hexText(crypto.getRandomValues(new Uint8Array(20))).replaceAll(' ', ''))
  return (
    <div class="fields">
      <TextField {...props} wide isName placeholder="Copy it before you save" />
      <button type="button" onClick={generate}>
        Generate
      </button>
    </div>
  )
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
        onChange({ ...draft, rows: changed, text: [...kept, ...rulesOfRows(changed)].join('\n') })
      }
    />
  )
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
