import { useLayoutEffect, useRef } from 'preact/hooks'

/** The user or directive that was edited last, and the server's warnings. */
export interface Edit {
  readonly name: string
  readonly warnings: readonly string[]
}

/** The warnings about an edit. Unlike a notice, they stay until they are dismissed. */
export function EditWarnings(props: {
  readonly edit: Edit | undefined
  readonly onDismiss: () => void
}) {
  const { edit } = props
  const element = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    element.current?.scrollIntoView({ block: 'center' })
  }, [edit])
  if (!edit?.warnings.length) return null
  return (
    <div ref={element} class="caution" role="alert" data-testid="edit-warnings">
      <p class="row">
        <strong>Your change to {edit.name} was applied, with warnings.</strong>
        <button type="button" class="small" onClick={props.onDismiss}>
          Hide
        </button>
      </p>
      <ul>
        {edit.warnings.map((warning) => (
          <li key={warning}>{warning}.</li>
        ))}
      </ul>
    </div>
  )
}
