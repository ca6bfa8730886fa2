import { useChannel, usePublish, useSubscription } from 'respcast/vue'

// In the setup of Room. Changing the name resets the value.
const name = () => `room:${props.id}`
const room = useChannel<string, string[]>(name, {
  initial: [],
  reduce: (lines, { data }) => [...lines, data].slice(-100),
})
const { publish, error, pending } = usePublish(name)
const { status } = useSubscription(() => `room:${props.id}`, { onMessage: ({ data }) => console.log(data) })
