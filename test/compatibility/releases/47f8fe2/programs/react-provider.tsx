import type { ReactNode } from 'react'
import { RespcastProvider, useChannel, usePublish } from 'respcast/react'

// In Next.js, this can be a server layout.
function Layout({ userId, children }: { userId: string | null; children: ReactNode }) {
  return (
    <RespcastProvider url="https://push.example.com" authorize="/api/token" user={userId}>
      {children}
    </RespcastProvider>
  )
}

function Room({ id }: { id: string }) {
  const room = useChannel<string, string[]>(`room:${id}`, {
    from: { last: 50 }, // needs a history rule
    reloadOnGap: true,
    initial: [],
    reduce: (lines, { data }) => [...lines, data].slice(-100),
  })
  const { publish, error, pending } = usePublish<string>(`room:${id}`)
  if (room.error) return <p>{room.error}</p>
  return (
    <>
      <Lines lines={room.value} />
      <button disabled={pending} onClick={() => publish('hello')}>Send</button>
      {error && <p role="alert">{error}</p>}
    </>
  )
}
