import { signal, type Signal } from '@preact/signals'
import { showId } from '../../../../shared/base/id.ts'
import { undo } from '../../../../shared/operations/access-tasks.ts'
import { sendChange } from '../../model/access/admin-commands.ts'
import type { RevocationRow } from '../../model/access/revocations.ts'
import { covers, isStanding, standingLike, textOfStanding } from '../../model/access/standing.ts'
import { announce, announceError, confirm } from '../../model/messages.ts'
import { useSession, type Session } from '../../model/session.ts'
import { ActionButton } from '../action-button.tsx'
import { EffectSentence, Provenance } from './effect-sentence.tsx'

/** Lifts a revocation, after a confirmation. */
export function UndoButton(props: { readonly row: RevocationRow; readonly onDone: () => void }) {
  const session = useSession()
  return (
    <ActionButton
      needs="token|unrevoke"
      class="small"
      label={`Undo revocation ${showId(props.row.id)}`}
      onClick={() => void lift(session, props.row).catch(announceError).then(props.onDone)}
    >
      Undo
    </ActionButton>
  )
}

/** Offers to lift the repeats of a revocation with it, because each of them would keep the user out. */
async function lift(session: Session, row: RevocationRow): Promise<void> {
  const alike = isStanding(row, session.nowMs) ? await standingLike(session, row) : []
  const others = alike.filter(({ id }) => id !== row.id)
  // One that also applies to other issuers is lifted only on request.
  const chosen = signal([row, ...others.filter((other) => covers(row, other))])
  const isConfirmed = await confirm({
    title: `Undo revocation ${showId(row.id)}?`,
    body: <Question row={row} others={others} chosen={chosen} />,
    get commands() {
      return chosen.value.map(({ id }) => undo(id))
    },
    action: 'Undo',
  })
  if (!isConfirmed) return
  const lifted = chosen.value
  const sent = await Promise.all(lifted.map(({ id }) => sendChange(session, undo(id))))
  const left = others.find((other) => !lifted.includes(other))
  const caveats = [
    left && `Still in effect. ${textOfStanding(left, session.nowMs)}`,
    sent.find(({ caveat }) => caveat)?.caveat,
  ]
  const ids = lifted.map(({ id }) => showId(id)).join(', ')
  announce(`Revocation${lifted.length > 1 ? 's' : ''} ${ids} undone.`, caveats.join(' ').trim())
}

function Question(props: {
  readonly row: RevocationRow
  readonly others: readonly RevocationRow[]
  readonly chosen: Signal<RevocationRow[]>
}) {
  const { row, others, chosen } = props
  const choose = (other: RevocationRow, isOn: boolean): void => {
    chosen.value = isOn ? [...chosen.value, other] : chosen.value.filter((each) => each !== other)
  }
  return (
    <>
      <div>
        <EffectSentence restriction={row} />
        <Provenance row={row} />
      </div>
      {others.length > 0 && <p>These deny the same, unless you undo them too:</p>}
      {others.map((other) => (
        <label key={other.id} class="check">
          <input
            type="checkbox"
            checked={chosen.value.includes(other)}
            onChange={(event) => choose(other, event.currentTarget.checked)}
          />
          <span>
            <EffectSentence restriction={other} />
            <Provenance row={other} />
          </span>
        </label>
      ))}
      <p>
        This restores this access, also for older tokens that have not expired. Other revocations
        still apply.
      </p>
    </>
  )
}
