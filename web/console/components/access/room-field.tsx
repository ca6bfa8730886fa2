import { readClients } from '../../model/client-list.ts'
import { bytesOf, pairsOf, recordOf, strictText } from '../../model/reply.ts'
import { useResource } from '../../model/resource.ts'
import { useSession, type Session } from '../../model/session.ts'
import { TextField } from '../fields.tsx'

const MAX_SESSIONS = 5
const MAX_ROOMS = 12

/** A field for a channel name, with buttons for some that a user is subscribed to. */
export function RoomField(props: {
  readonly user: string
  readonly value: string
  readonly onInput: (room: string) => void
}) {
  const session = useSession()
  const rooms = useResource(() => roomsOf(session, props.user)).value ?? []
  return (
    <>
      <TextField
        label="Room (exact channel name)"
        required
        isName
        value={props.value}
        onInput={props.onInput}
      />
      {rooms.length > 0 && (
        <p class="row rooms">
          <span class="quiet small">Subscribed to</span>
          {rooms.map((room) => (
            <button key={room} type="button" class="small" onClick={() => props.onInput(room)}>
              {room}
            </button>
          ))}
        </p>
      )}
    </>
  )
}

async function roomsOf({ fleet }: Session, user: string): Promise<string[]> {
  const clients = readClients(await fleet.askAll(['RESPCAST', 'CLIENTS', 'USER', user]))
  const replies = await Promise.all(
    clients.slice(0, MAX_SESSIONS).map(({ id }) => fleet.find(['RESPCAST', 'SUBSCRIPTIONS', id])),
  )
  const names = replies
    .flatMap((reply) => [...recordOf(reply)])
    .flatMap(([kind, held]) => (kind === 'patterns' ? [] : pairsOf(held)))
    .flatMap(([name]) => strictText(bytesOf(name)) ?? [])
  return [...new Set(names)].sort().slice(0, MAX_ROOMS)
}
