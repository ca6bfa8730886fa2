import { useLayoutEffect, useRef, useState, type Dispatch, type StateUpdater } from 'preact/hooks'
import { useSession } from '../model/session.ts'

/** The user or directive that was edited last, and the server's warnings. */
export interface Edit {
  readonly name: string
  readonly warnings: readonly string[]
}

/** The last edit of a view. A reconnect forgets it, since a restart may have undone it. */
export function useEdit(): readonly [Edit | undefined, Dispatch<StateUpdater<Edit | undefined>>] {
  const [edit, setEdit] = useState<Edit>()
  useLayoutEffect(() => setEdit(undefined), [useSession().logins.value])
  return [edit, setEdit]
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
          <li key={warning}>{warning.endsWith('.') ? warning : `${warning}.`}</li>
        ))}
      </ul>
    </div>
  )
}
