import { useChannel, type Snapshot } from 'respcast/react'

type Post = { id: string; text: string }
type Props = { snapshot: Snapshot<Post[]>; refresh: () => void }

export function Posts({ snapshot, refresh }: Props) {
  const { value } = useChannel('room:7', {
    ...snapshot,
    codec: 'json',
    // A post can be in both the snapshot and the replay.
    itemKey: (post) => post.id,
    onGap: () => refresh(),
  })

  return <Lines lines={value.map((post) => post.text)} />
}
