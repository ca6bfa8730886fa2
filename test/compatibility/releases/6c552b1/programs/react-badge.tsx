import { useEffect } from 'react'
import { useChannel, usePresence } from 'respcast/react'

export function Badge({ id }: { id: string }) {
  const { status, value, gap } = useChannel(`chat:${id}`, {
    from: localStorage.getItem(`read:${id}`) ?? 'start',
    initial: 0,
    reduce: (count) => count + 1,
  })

  if (gap || status === 'denied') return <span>?</span>
  return value > 0 ? <span>{value}</span> : null
}

export function OpenRoom({ id }: { id: string }) {
  const { count } = usePresence(`here:${id}`, { join: true })
  const { value, position } = useChannel(`chat:${id}`, {
    from: { last: 50 },
    initial: [] as string[],
    reduce: (lines, { data }) => [...lines, data].slice(-50),
  })

  useEffect(() => {
    if (position) localStorage.setItem(`read:${id}`, position)
  }, [id, position])

  return (
    <main>
      {count} online <Lines lines={value} />
    </main>
  )
}
