import { useCallback, useEffect, useState } from 'preact/hooks'
import { CommandList } from '../components/commands.tsx'
import { EditWarnings, useEdit, type Edit } from '../components/edit-warnings.tsx'
import { useIsOneOfSeveral } from '../components/gateways.tsx'
import type { Column } from '../components/table/data-table.tsx'
import { Dialog } from '../components/dialog.tsx'
import { Choice, Field, Form } from '../components/fields.tsx'
import { FilteredTable } from '../components/table/filtered-table.tsx'
import { Problem } from '../components/problem.tsx'
import { RefreshButton, ViewHeader } from '../components/view-header.tsx'
import { sendEdit } from '../model/access/admin-commands.ts'
import type { Command } from '../model/commands.ts'
import {
  isUnsaved,
  loadConfiguration,
  showValue,
  type ConfigurationRow,
} from '../model/configuration.ts'
import { DIRECTIVES, isEditable, isIgnored, isMultiline } from '../model/directives.ts'
import { plural } from '../model/format.ts'
import { announce, announceOutcome, confirm } from '../model/messages.ts'
import { pairsOf, textOf } from '../model/reply.ts'
import { useAction, useResource, USUAL_REFRESH_MS } from '../model/resource.ts'
import { go, route } from '../model/route.ts'
import { useSession } from '../model/session.ts'
import { ActionButton, DeniedNote, UnavailableNote } from '../components/action-button.tsx'
import { useDraft } from '../model/draft.ts'
import { WriteButton } from './write-configuration.tsx'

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
        <span class={row.value === '' ? 'quiet' : ''}>{showValue(row.value)}</span>
        {row.change && <small>default: {row.change.initial || '(empty)'}</small>}
      </span>
    ),
  },
  {
    key: 'restart',
    title: 'After a restart',
    width: 'minmax(7rem, 1.2fr)',
    narrow: true,
    value: (row) => Number(!isUnsaved(row)),
    cell: ({ restart }) =>
      restart?.lasts === false ? (
        <span class="warn restart" title={`${restart.value} (${restart.source})`}>
          becomes {showValue(restart.value)}
          <small>{restart.source}</small>
        </span>
      ) : (
        <span class="quiet">{restart ? 'stays' : '–'}</span>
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
  const [edit, setEdit] = useEdit()
  const loaded = useResource((source) => loadConfiguration(session, source), '', USUAL_REFRESH_MS)
  const resource = { ...loaded, value: loaded.value?.rows }
  const isEditUnsaved = resource.value?.some((row) => row.name === edit?.name && isUnsaved(row))
  // The warnings end when the value is saved or reverted, here or elsewhere.
  useEffect(() => {
    if (!isEditUnsaved) return undefined
    return () => setEdit((shown) => (shown === edit ? undefined : shown))
  }, [edit, isEditUnsaved])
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
  const resetCounters = async (): Promise<void> => {
    const command = ['CONFIG', 'RESETSTAT'] as const
    const title = 'Reset the INFO counters?'
    if (!(await confirm({ title, commands: [command], action: 'Reset' }))) return
    await announceOutcome(async () => {
      await session.send(command)
      return 'The counters of this server are reset.'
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
        <ActionButton needs="config|resetstat" onClick={() => void resetCounters()}>
          Reset counters
        </ActionButton>
        <WriteButton unless={loaded.value?.whyNoRewrite} onDone={resource.refresh} />
      </ViewHeader>
      <UnavailableNote action="Write to file" reason={loaded.value?.whyNoRewrite} />
      <Problem error={loaded.value?.restartError} />
      <EditWarnings edit={edit} onDismiss={() => setEdit(undefined)} />
      <FilteredTable
        resource={resource}
        filterLabel="Filter by name, value or description"
        textsOf={(row) => [row.name, row.value, meaning(row)]}
        nameOf={(row) => row.name}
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
          canWrite={loaded.value?.whyNoRewrite === undefined}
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
  readonly row: ConfigurationRow
  readonly canWrite: boolean
  readonly onSaved: (edit: Edit) => void
  readonly onClose: () => void
}) {
  const { name, restart } = props.row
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
  const field = {
    value,
    readOnly: !editable,
    autofocus: true,
    autocomplete: 'off',
    spellcheck: false,
    'data-testid': 'directive-value',
    onInput: (event: { readonly currentTarget: { readonly value: string } }) =>
      setValue(event.currentTarget.value),
  }
  const save = (): Promise<boolean> =>
    run(async () => {
      const warnings = await sendEdit(session, command)
      // The server converts units, and lowers some limits.
      const [[, applied] = []] = pairsOf(await session.send(['CONFIG', 'GET', name]))
      announce(`${name} set to ${showValue(textOf(applied))}`)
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
              {directive.type}; default {showValue(directive.initial)}
            </span>
          </p>
        )}
        <Field label="Value" wide>
          {isMultiline(name, props.row.value) ? (
            <textarea rows={6} {...field} />
          ) : (
            <input {...field} />
          )}
        </Field>
        {editable ? (
          <>
            <CommandList commands={[command]} />
            <p class="quiet small">
              {isIgnored(name) ? 'Stored, but has no effect.' : 'Takes effect immediately.'}
              {!restart?.overridesFile &&
                ` The change is lost on restart unless you ${props.canWrite ? 'write it to the config file' : 'also make it in the configuration'}.`}
              {isOneOfSeveral && ' It applies only to the gateway that you logged in to.'}
            </p>
          </>
        ) : (
          <p class="quiet">Requires a restart: edit the configuration, then restart the server.</p>
        )}
        {restart?.overridesFile && (
          <p class="caution" data-testid="winning-source">
            Set at startup by: {restart.source}.
            {props.canWrite && ' That wins over the config file.'} A restart makes it{' '}
            {showValue(restart.value)}, unless you change it there.
          </p>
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
