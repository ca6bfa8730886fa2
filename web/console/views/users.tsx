import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { subjectOf } from '../../../shared/protocol/subject.ts'
import { UserMatches } from '../components/access/user-matches.tsx'
import { EditWarnings, useEdit } from '../components/edit-warnings.tsx'
import type { Column } from '../components/table/data-table.tsx'
import { Field, Form, TextField } from '../components/fields.tsx'
import { FilteredTable } from '../components/table/filtered-table.tsx'
import { Problem } from '../components/problem.tsx'
import { MissingGateways } from '../components/fleet-bar.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { alternativesOf, readUsers } from '../model/access/acl-rules.ts'
import type { AclUser } from '../model/access/acl-rules.ts'
import { parseExplanation } from '../model/access/explanation.ts'
import { readClients } from '../model/client-list.ts'
import type { CommandSource } from '../model/command-log.ts'
import { splitWords } from '../model/commands.ts'
import { storedUserOf, tokenUserOf } from '../model/names.ts'
import { countsOf, recordOf, textOf } from '../model/reply.ts'
import { useInquiry, useResource, USUAL_REFRESH_MS } from '../model/resource.ts'
import { go, linkTo, route } from '../model/route.ts'
import { sumCounts } from '../model/answers.ts'
import { useSession, type Session } from '../model/session.ts'
import { UserEditor } from './user-editor.tsx'
import { announceOutcome } from '../model/messages.ts'
import { ActionButton, UnavailableNote } from '../components/action-button.tsx'
import { UserLink } from '../components/links.tsx'
import { useDraft } from '../model/draft.ts'

const NO_ACL_FILE =
  'This server has no ACL file. Set aclfile, or keep users as user lines in the configuration.'

/** @param usage Connections by name; undefined if they are not known. */
const columnsOf = (usage: ReadonlyMap<string, number> | undefined): readonly Column<AclUser>[] => [
  {
    key: 'name',
    title: 'Name',
    width: 'minmax(8rem, 1fr)',
    narrow: true,
    value: (user) => user.name,
    cell: (user) =>
      user.kind === 'ceiling' ? (
        <UserLink user={user.name} />
      ) : (
        <b title={user.name}>{user.name}</b>
      ),
  },
  {
    key: 'kind',
    title: 'Type',
    width: '6.5rem',
    narrow: true,
    value: (user) => user.kind,
    // A role grants the same whether it is on or off.
    cell: ({ kind, enabled }) =>
      kind === 'role' || enabled ? (
        <span class="badge">{kind}</span>
      ) : (
        <span class="badge warn">{kind}, off</span>
      ),
  },
  {
    key: 'sessions',
    title: 'Sessions',
    width: '4.4rem',
    narrow: true,
    align: 'end',
    value: (user) => usage?.get(user.name) ?? 0,
    cell: ({ name, kind }) => {
      const count = usage?.get(name)
      if (count === undefined) return <span class="quiet">{usage ? 0 : '–'}</span>
      const address =
        kind === 'role'
          ? linkTo('connections', { role: name.slice('role:'.length) })
          : linkTo('subject', { user: name })
      return (
        <a href={address} title={`Sessions of ${name}`}>
          {count.toLocaleString('en')}
        </a>
      )
    },
  },
  {
    key: 'rules',
    title: 'Permissions',
    width: 'minmax(0, 2.5fr)',
    cell: (user) => <code title={summaryOf(user)}>{summaryOf(user)}</code>,
  },
]

/** Users, roles for tokens, and ceilings: all of them are ACL users. */
export function UsersView() {
  const session = useSession()
  const [edit, setEdit] = useEdit()
  const resource = useResource(
    async (source) => readUsers(await session.send(['ACL', 'LIST'], source)),
    '',
    USUAL_REFRESH_MS,
  )
  const { value: whyNoSave } = useResource(async (source) => {
    const path = recordOf(await session.send(['CONFIG', 'GET', 'aclfile'], source)).get('aclfile')
    return textOf(path) === '' ? NO_ACL_FILE : undefined
  })
  const { value: usage } = useResource(
    async (source) => {
      const answers = await session.fleet.askAll(['RESPCAST', 'USAGE'], source)
      return sumCounts(answers.map(({ reply }) => countsOf(reply)))
    },
    '',
    USUAL_REFRESH_MS,
  )
  const columns = useMemo(() => columnsOf(usage), [usage])
  const [filter, setFilter] = useState('')
  const all = resource.value ?? []
  const { parameters } = route.value
  const name = parameters.get('name')
  const edited = all.find((user) => user.name === name)
  const original = all.find((user) => user.name === parameters.get('clone'))
  // An edit should start from the current rules.
  useLayoutEffect(() => {
    if (name !== null && resource.value) resource.refresh()
  }, [name])

  const save = (): Promise<void> =>
    announceOutcome(async () => {
      await session.send(['ACL', 'SAVE'])
      setEdit(undefined)
      return 'ACL file written'
    })
  return (
    <>
      <ViewHeader
        title="Users and roles"
        commands={[
          'ACL LIST',
          'RESPCAST USAGE',
          'ACL SAVE',
          'RESPCAST IMPACT name rule ...',
          'RESPCAST CHECK rule ...',
          'ACL SETUSER name reset rule ...',
          'ACL DELUSER name',
          'ACL DRYRUN name command',
        ]}
      >
        <RefreshButton loading={resource.loading} onClick={resource.refresh} />
        <ActionButton needs="acl|save" unless={whyNoSave} onClick={() => void save()}>
          Save to file
        </ActionButton>
        <ActionButton needs="acl|setuser" class="primary" onClick={() => go('users', { new: '' })}>
          New
        </ActionButton>
      </ViewHeader>
      <UnavailableNote action="Save to file" reason={whyNoSave} />
      <EditWarnings edit={edit} onDismiss={() => setEdit(undefined)} />
      <MissingGateways />
      {name !== null && resource.value && !edited && (
        <p class="warn">No user or role named {name}.</p>
      )}
      <FilteredTable
        resource={resource}
        filterLabel="Filter by name or rule"
        textsOf={(user) => [user.name, user.kind, ...user.rules]}
        nameOf={(user) => user.name}
        onFilter={setFilter}
        note={<UserMatches filter={filter} />}
        label="Users and roles"
        columns={columns}
        rowKey={(user) => user.name}
        initialSorting={{ key: 'name', descending: false }}
        empty="No users."
        onOpen={(user) => go('users', { name: user.name })}
      />
      <DryRunBox names={all.map((user) => user.name)} />
      {(edited || original || parameters.has('new')) && (
        <UserEditor
          key={parameters.toString()}
          user={edited}
          original={original}
          names={all.map((user) => user.name)}
          onSaved={(saved) => {
            setEdit(saved)
            resource.refresh()
          }}
          onConflict={resource.refresh}
          onClose={() => go('users')}
        />
      )}
    </>
  )
}

/** Each alternative as `commands on channels`, without the rules that only reset. */
function summaryOf({ rules }: AclUser): string {
  const alternatives = alternativesOf(rules).map(({ commands, channels }) => {
    const names = commands.filter((rule) => rule !== '-@all').map((rule) => rule.replace(/^\+/, ''))
    const where =
      channels.length > 0 ? ` on ${channels.map((rule) => rule.slice(1)).join(' ')}` : ''
    return (names.join(' ') || 'nothing') + where
  })
  return (rules.includes('nopass') ? 'no password: ' : '') + (alternatives.join('; ') || 'nothing')
}

/** A token user is not stored, so one of their sessions answers in place of ACL DRYRUN. */
async function dryRun(
  session: Session,
  name: string,
  words: readonly string[],
  stored: readonly string[],
  source: CommandSource,
): Promise<string> {
  // An operator who may not list the users can still ask about one.
  if (stored.includes(name) || (stored.length === 0 && !subjectOf(name))) {
    return textOf(await session.send(['ACL', 'DRYRUN', name, ...words], source))
  }
  const user = tokenUserOf(name)
  const [client] = readClients(
    await session.fleet.askAll(['RESPCAST', 'CLIENTS', 'USER', user], source),
  )
  if (!client) return `No user or role is named ${name}, and ${user} has no session to check.`
  const reply = await session.fleet.find(
    ['TOKEN', 'EXPLAIN', 'CLIENT', client.id, ...words],
    source,
  )
  return parseExplanation(reply).allowed ? 'OK' : `The token of ${user} does not allow this.`
}

/** Asks whether a user may run a command, without running it. */
function DryRunBox({ names }: { readonly names: readonly string[] }) {
  const session = useSession()
  const [name, setName] = useDraft('dry run name', '')
  const [text, setText] = useDraft('dry run text', '')
  const {
    value: answer = '',
    error,
    ask,
  } = useInquiry((words: readonly string[], source) =>
    dryRun(session, storedUserOf(name, names) ?? name, words, names, source),
  )
  useLayoutEffect(() => ask(undefined), [name, text])
  return (
    <section class="card">
      <h2>Check command permissions</h2>
      <Form class="fields" onSubmit={() => ask(splitWords(text))}>
        <Field label="User">
          <input
            list="user-names"
            value={name}
            required
            autocomplete="off"
            spellcheck={false}
            onInput={(event) => setName(event.currentTarget.value)}
          />
          <datalist id="user-names">
            {names.map((each) => (
              <option key={each} value={each} />
            ))}
          </datalist>
        </Field>
        <TextField
          label="Command"
          wide
          required
          placeholder="subscribe news"
          value={text}
          onInput={setText}
        />
        <ActionButton needs="acl|dryrun">Dry run</ActionButton>
      </Form>
      <p role="status" data-testid="dry-run">
        {answer !== '' && <span class={answer === 'OK' ? 'good' : 'bad'}>{answer}</span>}
      </p>
      <Problem error={error} />
    </section>
  )
}
