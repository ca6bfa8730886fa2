'use client'
import { useRouter } from 'next/navigation'
import { useEffect } from 'react'
import { useChannel, useConnection } from 'respcast-client/react'

const newer = (one, other) => (other.total > one.total ? other : one)

/** Shows the poll that the server rendered, until a message brings a newer one. */
export function Results({ rendered }) {
  const router = useRouter()
  const connection = useConnection()
  const { status, value, gap } = useChannel('poll', {
    initial: rendered,
    reduce: (poll, { data }) => newer(poll, data),
  })
  // Pub/Sub keeps no history: fetch the votes cast before the channel was live, or during a gap.
  useEffect(() => {
    if (status === 'live') router.refresh()
  }, [router, status, gap])

  const { total, votes } = newer(rendered, value)
  return (
    <>
      <p role="status">{connection.status}</p>
      {Object.entries(votes).map(([choice, count]) => (
        <p key={choice}>
          <button name="choice" value={choice}>
            {choice}
          </button>
          <meter aria-label={choice} value={count} max={total || 1} />
          {count}
        </p>
      ))}
    </>
  )
}
