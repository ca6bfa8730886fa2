import { useRef } from 'preact/hooks'
import { ReplyError } from '../../../client/index.ts'
import { FIRST_CURSOR, readMemberPage } from '../../model/channel/members.ts'
import { listOf, numberOf } from '../../model/reply.ts'
import { useResource } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'

const REFRESH_MS = 5_000

const PAGE_MEMBERS = 50

/** One page of a room's members. A scan is bounded, whereas a watch sends the whole room or only its size. */
export function useMembers(channel: Uint8Array, isOn: boolean, cursor = FIRST_CURSOR) {
  const session = useSession()
  // Polling stops at an error reply, which would otherwise fill the error statistics.
  const rejection = useRef<ReplyError | undefined>(undefined)
  return useResource(
    async (source) => {
      if (!isOn) return undefined
      if (source === 'refresh' && rejection.current) throw rejection.current
      rejection.current = undefined
      try {
        const [count] = listOf(await session.send(['PRESENCE', 'COUNT', channel], source))
        const options = [cursor, 'COUNT', String(PAGE_MEMBERS)]
        const page = await session.send(['PRESENCE', 'SCAN', channel, ...options], source)
        return { count: numberOf(count), ...readMemberPage(page) }
      } catch (failure) {
        if (failure instanceof ReplyError) rejection.current = failure
        throw failure
      }
    },
    `${isOn} ${cursor}`,
    REFRESH_MS,
  )
}
