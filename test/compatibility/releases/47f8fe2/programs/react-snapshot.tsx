import { useChannel, type Snapshot } from 'respcast/react'

type Post = { id: string; text: string }

function Posts(props: { snapshot: Snapshot<Post[]>; refresh: () => void }) {
  const { value } = useChannel('room:7', {
    ...props.snapshot,
    codec: 'json',
    itemKey: (post) => post.id, // a post can be in both the snapshot and the replay
    onGap: () => props.refresh(), // in Next.js: router.refresh()
  })
  return <Lines lines={value.map((post) => post.text)} />
}
