import { useChannel, usePublish, useSubscription } from 'respcast/vue'

// A getter follows the prop. Changing the name resets the value.
const name = () => `chat:${props.id}` as const

const room = useChannel(name, {
  initial: [] as string[],
  reduce: (lines, { data }) => [...lines, data].slice(-100),
})

const { publish, error, pending } = usePublish(name)

const { status } = useSubscription(name, {
  onMessage: ({ data }) => console.log(data),
})
