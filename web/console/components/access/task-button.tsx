import { useState } from 'preact/hooks'
import { coverageOf, previewOf } from '../../model/access/affected.ts'
import { DURATIONS, type Task, type TaskInput } from '../../model/access/tasks.ts'
import type { Command } from '../../model/commands.ts'
import { plural } from '../../model/format.ts'
import { announce } from '../../model/messages.ts'
import { useAction, useResource } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'
import { useSettled } from '../../model/settled.ts'
import { ActionButton } from '../action-button.tsx'
import { CommandList } from '../commands.tsx'
import { Dialog } from '../dialog.tsx'
import { Form, SelectField, TextField } from '../fields.tsx'
import { Problem } from '../problem.tsx'
import { RoomField } from './room-field.tsx'

interface TaskProps {
  readonly task: Task
  readonly user?: string
  readonly channel?: string
  /** Also called after an error, because a revocation that is not confirmed may still apply. */
  readonly onSent: () => void
}

/** A button that opens the dialog of a task. */
export function TaskButton(props: TaskProps & { readonly unless?: string | false }) {
  const [isOpen, setIsOpen] = useState(false)
  return (
    <>
      <ActionButton
        needs="token|revoke"
        unless={props.unless}
        class="danger"
        onClick={() => setIsOpen(true)}
      >
        {props.task.label}
      </ActionButton>
      {isOpen && <TaskDialog {...props} onClose={() => setIsOpen(false)} />}
    </>
  )
}

function TaskDialog(props: TaskProps & { readonly onClose: () => void }) {
  const { task, user = '', channel = '' } = props
  const session = useSession()
  const send = (command: Command) => session.send(command)
  const [input, setInput] = useState<TaskInput>({ user, channel, seconds: 3600 })
  const change = (changed: Partial<TaskInput>): void => setInput((old) => ({ ...old, ...changed }))
  const [isSending, setIsSending] = useState(false)
  const { error, run } = useAction()
  const lacksRoom = task.asksForRoom && input.channel === ''

  const counted = useSettled(input.channel)
  const preview = useResource(async () => {
    if (lacksRoom) return undefined
    return previewOf(
      session,
      task.count?.(input) ?? (await task.command({ ...input, dryRun: true }, send)),
    )
  }, counted)
  const shown = useResource(
    async () => task.command(input, (command) => session.send(command, 'refresh')),
    useSettled(JSON.stringify(input)),
  )
  const count = counted === input.channel ? preview.value?.count : undefined
  const sessions =
    count === undefined ? 'all affected sessions' : plural(count, 'session') + coverageOf(session)

  const submit = async (): Promise<void> => {
    setIsSending(true)
    // Built again, so that a cutoff covers the tokens issued while the dialog was open.
    const isDone = await run(async () => {
      await send(await task.command(input, send))
    })
    setIsSending(false)
    props.onSent()
    if (!isDone) return
    announce(task.outcome(input))
    props.onClose()
  }
  return (
    <Dialog title={`${task.label}: ${user || channel}`} onClose={props.onClose}>
      <Form class="stack" onSubmit={() => void submit()}>
        {task.asksForRoom && (
          <RoomField
            user={user}
            value={input.channel}
            onInput={(room) => change({ channel: room })}
          />
        )}
        {task.isTimed && (
          <SelectField
            label="Duration"
            value={String(input.seconds ?? '')}
            options={DURATIONS}
            onChange={(value) => change({ seconds: value === '' ? undefined : Number(value) })}
          />
        )}
        <p class="caution" role="status" data-testid="task-effect">
          {lacksRoom ? 'Choose a room.' : task.sentence(input, sessions)}
        </p>
        <TextField
          label="Reason (for the audit log)"
          value={input.reason ?? ''}
          onInput={(reason) => change({ reason })}
        />
        <TextField
          label="Message (sent to the client)"
          value={input.message ?? ''}
          onInput={(message) => change({ message })}
        />
        {!lacksRoom && <CommandList commands={shown.value ? [shown.value] : []} />}
        <Problem error={error ?? preview.error} />
        <div class="dialog-footer">
          <button type="button" onClick={props.onClose}>
            Cancel
          </button>
          <ActionButton
            needs="token|revoke"
            unless={isSending && 'Waiting for the reply'}
            class="danger solid"
            testId="confirm"
          >
            {task.label}
          </ActionButton>
        </div>
      </Form>
    </Dialog>
  )
}
