import { useState } from 'preact/hooks'
import { utf8Bytes } from '../../../../shared/base/bytes.ts'
import { sendChange } from '../../model/access/admin-commands.ts'
import { coverageOf, previewOf } from '../../model/access/affected.ts'
import { endOf, longestCovering, standingText } from '../../model/access/standing.ts'
import { DURATIONS, type Task, type TaskInput } from '../../model/access/tasks.ts'
import type { Command } from '../../model/commands.ts'
import { plural } from '../../model/format.ts'
import { announce } from '../../model/messages.ts'
import { labelOf } from '../../model/reply.ts'
import { useAction, useResource, USUAL_REFRESH_MS } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'
import { useSettled } from '../../model/settled.ts'
import { ActionButton } from '../action-button.tsx'
import { Sample } from '../affected.tsx'
import { CommandList } from '../commands.tsx'
import { Dialog } from '../dialog.tsx'
import { Form, SelectField, TextField } from '../fields.tsx'
import { Problem } from '../problem.tsx'
import { EffectSentence } from './effect-sentence.tsx'
import { RoomField } from './room-field.tsx'

const OUTLASTED = 'This would change nothing. To shorten it, undo it first.'

interface TaskProps {
  readonly task: Task
  readonly user?: string
  readonly channel?: string
  /** Also called after an error, because a revocation without a reply may still apply. */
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
  const { error, isRunning, run } = useAction()
  const lacksRoom = task.asksForRoom && input.channel === ''

  const counted = useSettled(input.channel)
  const preview = useResource(
    async (source) => {
      if (lacksRoom) return undefined
      const dryRun =
        task.count?.(input) ??
        (await task.command({ ...input, dryRun: true }, (command) => session.send(command, source)))
      return previewOf(session, dryRun, source)
    },
    counted,
    USUAL_REFRESH_MS,
  )
  const denial = task.denial?.(input)
  const { value: earlier } = useResource(
    async (source) => (denial && !lacksRoom ? longestCovering(session, denial, source) : undefined),
    counted,
    USUAL_REFRESH_MS,
  )
  const endMs = session.nowMs + (input.seconds ?? Infinity) * 1000
  const isOutlasted = counted === input.channel && earlier !== undefined && endOf(earlier) >= endMs
  const named = { ...input, channel: labelOf(utf8Bytes(input.channel)) }
  const shown = useResource(
    async () => task.command(input, (command) => session.send(command, 'refresh')),
    useSettled(JSON.stringify(input)),
  )
  const count = counted === input.channel ? preview.value?.count : undefined
  const sessions =
    count === undefined ? 'all affected sessions' : plural(count, 'session') + coverageOf(session)

  const submit = async (): Promise<void> => {
    const isDone = await run(async () => {
      // Built again, so that a cutoff covers the tokens issued while the dialog was open.
      const { caveat } = await sendChange(session, await task.command(input, send))
      const standing = denial && (await standingText(session, denial))
      announce(standing ?? `${task.outcome(named)}.`, caveat)
    })
    props.onSent()
    if (isDone) props.onClose()
  }
  return (
    <Dialog title={`${task.label}: ${user || named.channel}`} onClose={props.onClose}>
      <Form class="stack" onSubmit={() => void submit()}>
        {task.asksForRoom && (
          <RoomField
            user={user}
            value={input.channel}
            onInput={(room) => change({ channel: room })}
          />
        )}
        {denial && (
          <SelectField
            label="Duration"
            value={String(input.seconds ?? '')}
            options={DURATIONS}
            onChange={(value) => change({ seconds: value === '' ? undefined : Number(value) })}
          />
        )}
        <div class="caution" role="status" data-testid="task-effect">
          {earlier && (
            <p>
              Already in effect: <EffectSentence restriction={earlier} />
            </p>
          )}
          <p>
            {isOutlasted
              ? OUTLASTED
              : lacksRoom
                ? 'Choose a room.'
                : task.sentence(named, sessions)}
          </p>
        </div>
        {user === '' && preview.value && <Sample affected={preview.value} />}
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
            unless={isRunning ? 'Waiting for the reply' : isOutlasted && OUTLASTED}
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
