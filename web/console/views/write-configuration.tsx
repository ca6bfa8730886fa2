import { ActionButton } from '../components/action-button.tsx'
import {
  isUnsaved,
  loadConfiguration,
  previewRewrite,
  showValue,
  type ConfigurationRow,
  type Rewritten,
} from '../model/configuration.ts'
import { announce, announceError, confirm } from '../model/messages.ts'
import { useSession } from '../model/session.ts'

const REWRITE = ['CONFIG', 'REWRITE'] as const

/** Writes the config file, after a question that lists what changes in it. */
export function WriteButton(props: {
  readonly unless: string | undefined
  readonly onDone: () => void
}) {
  const session = useSession()
  const write = async (): Promise<void> => {
    const [{ rows }, edits] = await Promise.all([
      loadConfiguration(session, 'user'),
      session.permissions.whyNot('respcast|changed') ? undefined : previewRewrite(session),
    ])
    if (edits?.length === 0) return announce('The config file is up to date.', caveatOf(rows))
    const isConfirmed = await confirm({
      title: 'Write the current values to the config file?',
      body: <Edits edits={edits} rows={rows} />,
      commands: [REWRITE],
      action: 'Write',
    })
    if (!isConfirmed) return
    await session.send(REWRITE)
    props.onDone()
    announce(
      'The config file is written.',
      caveatOf((await loadConfiguration(session, 'user')).rows),
    )
  }
  return (
    <ActionButton
      needs="config|rewrite"
      unless={props.unless}
      onClick={() => void write().catch(announceError)}
    >
      Write to file
    </ActionButton>
  )
}

function caveatOf(rows: readonly ConfigurationRow[]): string {
  const lost = rows.filter(isUnsaved).map(({ name, restart }) => `${name} (${restart?.source})`)
  return lost.length === 0 ? '' : `A restart still changes ${lost.join(', ')}.`
}

function Edits(props: {
  readonly edits: readonly Rewritten[] | undefined
  readonly rows: readonly ConfigurationRow[]
}) {
  const { edits, rows } = props
  const own = edits?.filter(({ isOwn }) => isOwn).map(({ name }) => name)
  return (
    <>
      {edits && (
        <ul class="diff" aria-label="Changes" tabindex={0} data-testid="rewritten">
          {edits.map(({ name, source }) => {
            const { value, restart } = rows.find((row) => row.name === name) ?? {}
            const isReplaced = restart?.lasts === false && !restart.overridesFile
            if (name === 'user') return <li key={name}>user: the current users and their rules</li>
            return (
              <li key={name}>
                {name} {value !== undefined && showValue(value)}{' '}
                <span class="quiet">from {source}</span>
                {isReplaced && (
                  <span class="warn">
                    , in place of {showValue(restart.value)} from {restart.source}
                  </span>
                )}
              </li>
            )
          })}
        </ul>
      )}
      {own?.length !== 0 && (
        <p class="caution" data-testid="own-values">
          This also writes the flags and variables of this server{own && `: ${own.join(', ')}`}.
          Another gateway that uses the same file gets these values too, and may fail to start. If
          you share the file, edit it instead.
        </p>
      )}
    </>
  )
}
