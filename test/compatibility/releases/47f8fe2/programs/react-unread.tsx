import { useEffect } from 'react'
import { useChannel, usePresence } from 'respcast/react'

// For each room that is not open.
function Badge({ id }: { id: string }) {
  const { status, value, gap } = useChannel(`chat:${id}`, {
    from: localStorage.getItem(`read:${id}`) ?? 'start',
    initial: 0,
    reduce: (count) => count + 1,
  })
  return <span>{gap || status === 'denied' ? '?' : value || ''}</span>
}

function OpenRoom({ id }: { id: string }) {
  useChannel(`here:${id}`) // makes the user a member
  const { count } = usePresence(`here:${id}`)
  const { value, position } = useChannel(`chat:${id}`, {
    codec: 'text',
    from: { last: 50 },
    initial: [] as string[],
    reduce: (lines, { data }) => [...lines, data].slice(-50),
  })
  useEffect(() => {
    if (position) localStorage.setItem(`read:${id}`, position)
  }, [id, position])
  return <main>{count} online <Lines lines={value} /></main>
}
