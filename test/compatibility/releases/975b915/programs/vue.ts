import { createApp } from 'vue'
import { respcast, useChannel } from 'respcast/vue'

createApp(App).use(respcast(client)).mount('#app')

// In a component's setup. Changing the name resets the value.
const room = useChannel<string, string[]>(() => `room:${props.id}`, {
  codec: 'text',
  initial: [],
  reduce: (lines, { data }) => [...lines, data].slice(-100),
})
