import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { rememberFocus } from '../model/focus.ts'
import { answerConfirmation, confirmation } from '../model/messages.ts'
import { CommandList } from './commands.tsx'
import { OutageNote } from './problem.tsx'

/** Modal dialog, open while it is rendered. The browser traps the focus, Escape closes it, and the focus returns to where it was. */
export function Dialog(props: {
  readonly title: string
  readonly wide?: boolean
  readonly children: ComponentChildren
  readonly onClose: () => void
}) {
  const element = useRef<HTMLDialogElement>(null)
  const wasOnBackdrop = useRef(false)
  // An event on the element itself is on the backdrop.
  const isOnBackdrop = (event: Event): boolean => event.target === element.current
  useLayoutEffect(() => {
    const dialog = element.current
    if (!dialog) return undefined
    const restoreFocus = rememberFocus()
    dialog.showModal()
    // The focus may be on a button at the end, but reading starts at the top.
    dialog.scrollTop = 0
    return () => {
      dialog.close()
      restoreFocus()
    }
  }, [])
  return (
    <dialog
      ref={element}
      class={props.wide ? 'wide' : ''}
      aria-label={props.title}
      onCancel={(event) => {
        event.preventDefault()
        props.onClose()
      }}
      // A drag across the dialog's edge, as in selecting text, also ends with a click there.
      onPointerDown={(event) => (wasOnBackdrop.current = isOnBackdrop(event))}
      onPointerUp={(event) => (wasOnBackdrop.current &&= isOnBackdrop(event))}
      onClick={(event) => {
        if (wasOnBackdrop.current && isOnBackdrop(event)) props.onClose()
      }}
    >
      <div class="dialog-body">
        <div class="dialog-header">
          <h2>{props.title}</h2>
          <button type="button" class="plain" aria-label="Close" onClick={() => props.onClose()}>
            ✕
          </button>
        </div>
        <OutageNote />
        {props.children}
      </div>
    </dialog>
  )
}

/** Names and values in two columns. */
export type FactList = readonly (readonly [name: string, value: ComponentChildren])[]

/** A list of names and values. Facts with an empty value are left out, unless a text stands for the empty value. */
export function Facts(props: {
  readonly facts: FactList
  readonly empty?: string
  readonly testId?: string
}) {
  const { facts, empty = '', testId } = props
  return (
    <dl class="facts" data-testid={testId}>
      {facts.map(([name, value]) => {
        const shown = value === '' ? empty : value
        return (
          shown !== '' && (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{shown}</dd>
            </div>
          )
        )
      })}
    </dl>
  )
}

/** All details of a table row, including those that have no column. */
export function FactsDialog(props: {
  readonly title: string
  readonly facts: FactList
  readonly onClose: () => void
}) {
  return (
    <Dialog title={props.title} onClose={props.onClose}>
      <Facts facts={props.facts} testId="facts" />
    </Dialog>
  )
}

/** Dialog of the pending question. */
export function ConfirmHost() {
  const question = confirmation.value
  if (!question) return null
  return (
    <Dialog title={question.title} onClose={() => answerConfirmation(false)}>
      {question.body}
      <p class="quiet">Commands to run:</p>
      <CommandList commands={question.commands} />
      <div class="dialog-footer">
        <button type="button" autofocus onClick={() => answerConfirmation(false)}>
          Cancel
        </button>
        <button
          type="button"
          class={question.isDanger ? 'danger solid' : 'primary'}
          data-testid="confirm"
          onClick={() => answerConfirmation(true)}
        >
          {question.action}
        </button>
      </div>
    </Dialog>
  )
}
