import { useChannel, usePublish } from 'respcast/react'

export function Room({ id }: { id: string }) {
  const room = useChannel(`chat:${id}`, {
    from: { last: 50 },
    reloadOnGap: true,
    initial: [] as string[],
    reduce: (lines, { data }) => [...lines, data].slice(-100),
  })
  const { publish, error, pending } = usePublish(`chat:${id}`)

  if (room.error) return <p>{room.error}</p>

  return (
    <>
      <Lines lines={room.value} />
      <button disabled={pending} onClick={() => publish('hello')}>
        Send
      </button>
      {error && <p role="alert">{error}</p>}
    </>
  )
}
