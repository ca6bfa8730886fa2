import { useCallback, useState } from 'preact/hooks'
import { CommandList } from '../components/commands.tsx'
import { EditWarnings, type Edit } from '../components/edit-warnings.tsx'
import { useIsOneOfSeveral } from '../components/gateways.tsx'
import type { Column } from '../components/table/data-table.tsx'
import { Dialog } from '../components/dialog.tsx'
import { Choice, Field, Form } from '../components/fields.tsx'
import { FilteredTable } from '../components/table/filtered-table.tsx'
import { Problem } from '../components/problem.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { sendEdit } from '../model/access/admin-commands.ts'
import type { Command } from '../model/commands.ts'
import { DIRECTIVES, isEditable, isIgnored } from '../model/directives.ts'
import { plural } from '../model/format.ts'
import { announce, announceOutcome, confirm } from '../model/messages.ts'
import { fieldsOf, pairsOf, recordOf, textOf } from '../model/reply.ts'
import { useAction, useResource } from '../model/resource.ts'
import { go, route } from '../model/route.ts'
import { useSession } from '../model/session.ts'
import { ActionButton, DeniedNote } from '../components/action-button.tsx'
import { useDraft } from '../model/draft.ts'

/** A directive with its value. */
interface ConfigurationRow {
  readonly name: string
  readonly value: string
  /** Present if the value is not the default: the default, and where the value was set. */
  readonly change: { readonly initial: string; readonly source: string } | undefined
}

const COLUMNS: readonly Column<ConfigurationRow>[] = [
  {
    key: 'name',
    title: 'Directive',
    width: 'minmax(8rem, 1.3fr)',
    narrow: true,
    value: (row) => row.name,
    cell: (row) => (
      <>
        <code title={row.name}>{row.name}</code>
        {row.change && <small title={row.change.source}>{row.change.source}</small>}
      </>
    ),
  },
  {
    key: 'value',
    title: 'Value',
    width: 'minmax(6rem, 1.3fr)',
    narrow: true,
    value: (row) => row.value,
    cell: (row) => (
      <span title={row.value} class={row.change ? 'changed' : ''}>
        {row.value === '' ? <span class="quiet">(empty)</span> : row.value}
        {row.change && <small>default: {row.change.initial || '(empty)'}</small>}
      </span>
    ),
  },
  {
    key: 'change',
    title: 'Change',
    width: '3.6rem',
    value: (row) => DIRECTIVES.get(row.name)?.change ?? '',
    cell: (row) =>
      isEditable(row.name) ? (
        (DIRECTIVES.get(row.name)?.change ?? '')
      ) : (
        <span class="quiet">{DIRECTIVES.get(row.name)?.change}</span>
      ),
  },
  {
    key: 'meaning',
    title: 'Description',
    width: 'minmax(0, 2.2fr)',
    cell: (row) => <span title={meaning(row)}>{meaning(row)}</span>,
  },
]

const SCOPES = [
  ['effective', 'In effect'],
  ['ignored', 'Ignored'],
] as const

type Scope = (typeof SCOPES)[number][0]

/** All directives with their values; live ones can be changed. */
export function ConfigurationView() {
  const session = useSession()
  const [edit, setEdit] = useState<Edit>()
  const resource = useResource(async (source) => {
    const [values, changed] = await Promise.all([
      session.send(['CONFIG', 'GET', '*'], source),
      // The values are of use without it; the header says if it is not permitted.
      session.send(['RESPCAST', 'CHANGED'], source).then(recordOf, () => undefined),
    ])
    const rows = pairsOf(values).map(([key, value]): ConfigurationRow => {
      const entry = changed?.get(textOf(key))
      const text = entry === undefined ? undefined : fieldsOf(entry)
      return {
        name: textOf(key),
        value: textOf(value),
        change: text && { initial: text('default'), source: text('source') },
      }
    })
    return rows.sort(
      (a, b) => Number(!a.change) - Number(!b.change) || a.name.localeCompare(b.name),
    )
  })
  const [scope, setScope] = useState<Scope>('effective')
  const isInScope = useCallback(
    (row: ConfigurationRow) => isIgnored(row.name) === (scope === 'ignored'),
    [scope],
  )
  const changed = resource.value?.filter((row) => row.change) ?? []
  const changedCount = changed.filter(isInScope).length
  const changedElsewhere = changed.length - changedCount
  const name = route.value.parameters.get('name')
  const edited = resource.value?.find((row) => row.name === name)
  const run = async (subcommand: 'REWRITE' | 'RESETSTAT', title: string): Promise<void> => {
    const command = ['CONFIG', subcommand] as const
    if (!(await confirm({ title, commands: [command], action: 'Continue' }))) return
    await announceOutcome(async () => {
      await session.send(command)
      return `CONFIG ${subcommand} done`
    })
  }
  return (
    <>
      <ViewHeader
        title="Configuration"
        commands={[
          'CONFIG GET *',
          'RESPCAST CHANGED',
          'CONFIG SET name value',
          'CONFIG REWRITE',
          'CONFIG RESETSTAT',
        ]}
      >
        <RefreshButton loading={resource.loading} onClick={resource.refresh} />
        <ActionButton
          needs="config|resetstat"
          onClick={() => void run('RESETSTAT', 'Reset the INFO counters?')}
        >
          Reset counters
        </ActionButton>
        <ActionButton
          needs="config|rewrite"
          onClick={() => void run('REWRITE', 'Write the current values to the config file?')}
        >
          Write to file
        </ActionButton>
      </ViewHeader>
      <EditWarnings edit={edit} onDismiss={() => setEdit(undefined)} />
      <FilteredTable
        resource={resource}
        filterLabel="Filter by name, value or description"
        textsOf={(row) => [row.name, row.value, meaning(row)]}
        choice={<Choice label="Directives" value={scope} options={SCOPES} onChange={setScope} />}
        where={isInScope}
        tableKey={scope}
        label="Directives"
        columns={COLUMNS}
        rowKey={(row) => row.name}
        note={
          <p class="quiet" data-testid="directives-note">
            {scope === 'ignored' &&
              'These directives are accepted for compatibility and have no effect. '}
            {changedCount > 0 &&
              `Directives with non-default values (${changedCount}) are listed first. `}
            {scope === 'effective' &&
              changedElsewhere > 0 &&
              `You have also set ${plural(changedElsewhere, 'ignored directive')}.`}
          </p>
        }
        empty="No directives."
        onOpen={(row) => go('configuration', { name: row.name })}
      />
      {edited && (
        <DirectiveEditor
          key={edited.name}
          row={edited}
          onSaved={(saved) => {
            setEdit(saved)
            resource.refresh()
          }}
          onClose={() => go('configuration')}
        />
      )}
    </>
  )
}

function meaning(row: ConfigurationRow): string {
  return DIRECTIVES.get(row.name)?.meaning ?? ''
}

/** One directive, which can be changed if the server accepts that at run time. */
function DirectiveEditor(props: {
  readonly row: { readonly name: string; readonly value: string }
  readonly onSaved: (edit: Edit) => void
  readonly onClose: () => void
}) {
  const { name } = props.row
  const session = useSession()
  const [draft, setValue] = useDraft<string | undefined>(`directive ${name}`, undefined)
  const value = draft ?? props.row.value
  const finish = (): void => {
    setValue(undefined)
    props.onClose()
  }
  const { error, run } = useAction()
  const directive = DIRECTIVES.get(name)
  const isOneOfSeveral = useIsOneOfSeveral()
  const editable = isEditable(name)
  const command: Command = ['CONFIG', 'SET', name, value]
  const save = (): Promise<boolean> =>
    run(async () => {
      const warnings = await sendEdit(session, command)
      announce(`${name} set to ${value === '' ? '(empty)' : value}`)
      props.onSaved({ name, warnings })
      finish()
    })
  return (
    <Dialog title={name} onClose={props.onClose}>
      <Form class="stack" onSubmit={() => void save()}>
        {directive && (
          <p>
            {directive.meaning}{' '}
            <span class="quiet">
              {directive.type}; default {directive.initial}
            </span>
          </p>
        )}
        <Field label="Value" wide>
          <input
            value={value}
            readOnly={!editable}
            autofocus
            autocomplete="off"
            spellcheck={false}
            data-testid="directive-value"
            onInput={(event) => setValue(event.currentTarget.value)}
          />
        </Field>
        {editable ? (
          <>
            <CommandList commands={[command]} />
            <p class="quiet small">
              {isIgnored(name) ? 'Stored, but has no effect.' : 'Takes effect immediately.'} The
              change is lost on restart unless you write it to the config file.
              {isOneOfSeveral && ' It applies only to the gateway that you logged in to.'}
            </p>
          </>
        ) : (
          <p class="quiet">Requires a restart: edit the config file, then restart the server.</p>
        )}
        <DeniedNote needs={['config|set']} />
        <Problem error={error} />
        <div class="dialog-footer">
          <button type="button" onClick={finish}>
            {editable ? 'Cancel' : 'Close'}
          </button>
          {editable && (
            <ActionButton
              needs="config|set"
              unless={value === props.row.value && 'No changes'}
              class="primary"
            >
              Set
            </ActionButton>
          )}
        </div>
      </Form>
    </Dialog>
  )
}
