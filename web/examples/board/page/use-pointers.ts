import { useEffect, useEffectEvent, useRef, useState } from 'react'
import { useRespcast, useSubscription } from 'respcast/react'
import type { Pointer } from '../schemas.ts'

const REPEAT_MS = 1000
const EXPIRY_MS = 3000

/** Shares this tab's pointer, and returns those of the other tabs. */
export function usePointers(id: string) {
  const client = useRespcast()
  const own = useRef<Pointer>({ cursor: null, held: null })
  const [peers, setPeers] = useState(new Map<string, Pointer & { user: string; seenMs: number }>())

  useSubscription(`board:${id}:pointers`, {
    on: {
      pointerMoved(pointer, { subject: user = '', data: { socket } }) {
        const peer = { ...pointer, user, seenMs: Date.now() }
        // The socket tells a user's tabs apart. Only the user is verified.
        setPeers((all) => new Map(all).set(`${user} ${socket}`, peer))
      },
      // A lost pointer is repeated within a second.
      gap() {},
    },
  })

  // Call it at any rate: with `latest`, the client stays under the server's limits.
  function share(change: Partial<Pointer>) {
    own.current = { ...own.current, ...change }
    void client.emit(`board:${id}:pointers`, 'pointerMoved', own.current, { latest: true })
  }

  // A tab can vanish in the middle of a drag, so a pointer expires unless it is repeated.
  const tick = useEffectEvent(() => {
    if (own.current.cursor || own.current.held) share({})
    const oldestMs = Date.now() - EXPIRY_MS
    setPeers((all) => new Map([...all].filter(([, peer]) => peer.seenMs > oldestMs)))
  })
  useEffect(() => {
    const timer = setInterval(() => tick(), REPEAT_MS)
    return () => clearInterval(timer)
  }, [])

  return { peers, share }
}
