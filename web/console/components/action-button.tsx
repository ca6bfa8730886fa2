import type { ComponentChildren } from 'preact'
import { announceFailure } from '../model/messages.ts'
import { useSession } from '../model/session.ts'

/**
 * A button that sends a command; without `onClick` it submits its form. If it cannot be used it is disabled but keeps the
 * focus, and gives the reason in its tooltip and when it is pressed.
 */
export function ActionButton(props: {
  /** The command, as ACL rules name it. */
  readonly needs: string
  /** Another reason why it cannot be used now. */
  readonly unless?: string | false | undefined
  readonly class?: string
  /** Accessible name, where the text does not tell buttons apart. */
  readonly label?: string
  readonly testId?: string
  readonly onClick?: (button: HTMLButtonElement) => void
  readonly children: ComponentChildren
}) {
  const { permissions, state } = useSession()
  const isOffline = state.value.status !== 'online'
  const reason =
    permissions.whyNot(props.needs) ??
    (props.unless || (isOffline ? 'This needs a connection to the server' : undefined))
  return (
    <button
      type={props.onClick ? 'button' : 'submit'}
      class={props.class}
      title={reason}
      aria-label={props.label}
      aria-disabled={reason !== undefined}
      data-action
      data-testid={props.testId}
      onClick={(event) => {
        if (reason === undefined) {
          props.onClick?.(event.currentTarget)
        } else {
          event.preventDefault()
          announceFailure(reason)
        }
      }}
    >
      {props.children}
    </button>
  )
}

/** Names those of some commands that the operator may not run. Shows nothing if there are none. */
export function DeniedNote({ needs }: { readonly needs: readonly string[] }) {
  const { permissions, user } = useSession()
  const denied = [...new Set(needs)].filter((name) => permissions.whyNot(name) !== undefined)
  if (denied.length === 0) return null
  return (
    <p class="denied" data-testid="denied">
      Some actions are disabled: user {user} has no permission to run{' '}
      <code>{denied.join(', ')}</code>
    </p>
  )
}

/** Says why an action is disabled on this server. Phones show no tooltip. */
export function UnavailableNote(props: {
  readonly action: string
  readonly reason: string | undefined
}) {
  if (props.reason === undefined) return null
  return (
    <p class="denied" data-testid="unavailable">
      <i>{props.action}</i> is disabled. {props.reason}
    </p>
  )
}
