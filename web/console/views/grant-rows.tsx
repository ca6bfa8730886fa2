import { useLayoutEffect, useRef } from 'preact/hooks'
import { TextField } from '../components/fields.tsx'
import { ROW_CHOICES, type GrantRow } from '../model/access/grants.ts'

/** The grants of a role as rows: channels, and the commands that are allowed on them. */
export function GrantRows(props: {
  readonly rows: readonly GrantRow[]
  readonly onChange: (rows: readonly GrantRow[]) => void
}) {
  const { rows, onChange } = props
  const add = useRef<HTMLButtonElement>(null)
  const lastRow = useRef<HTMLDivElement>(null)
  const isAdding = useRef(false)
  useLayoutEffect(() => {
    if (isAdding.current) lastRow.current?.querySelector('input')?.focus()
    isAdding.current = false
  }, [rows.length])
  return (
    <>
      {rows.map((row, at) => (
        <div
          key={at}
          ref={at === rows.length - 1 ? lastRow : null}
          class="grant fields"
          role="group"
          aria-label={`Row ${at + 1}`}
        >
          <TextField
            label="Channels"
            wide
            value={row.channels}
            onInput={(channels) => onChange(rows.with(at, { ...row, channels }))}
          />
          {[...ROW_CHOICES].map(([name, label]) => (
            <label key={name} class="check">
              <input
                type="checkbox"
                checked={row.commands.includes(name)}
                onChange={({ currentTarget: { checked } }) => {
                  const others = row.commands.filter((each) => each !== name)
                  const commands = checked ? [...others, name] : others
                  onChange(rows.with(at, { ...row, commands }))
                }}
              />
              {label}
            </label>
          ))}
          <OtherCommands names={row.commands.filter((name) => !ROW_CHOICES.has(name))} />
          <button
            type="button"
            class="plain"
            aria-label={`Remove row ${at + 1}`}
            onClick={() => {
              onChange(rows.toSpliced(at, 1))
              add.current?.focus()
            }}
          >
            ✕
          </button>
        </div>
      ))}
      <div class="row">
        <button
          type="button"
          ref={add}
          onClick={() => {
            isAdding.current = true
            onChange([...rows, { commands: ['subscribe'], channels: '' }])
          }}
        >
          Add row
        </button>
        <span class="quiet small">
          Separate channels with spaces. <code>*</code> matches anything, <code>{'{sub}'}</code> is
          the token's subject.
        </span>
      </div>
    </>
  )
}

function OtherCommands({ names }: { readonly names: readonly string[] }) {
  if (names.length === 0) return null
  return <span class="quiet small">Also allows {names.join(', ')}</span>
}
