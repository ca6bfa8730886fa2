  import { toStore } from 'svelte/store'
  import { channel, publisher, respcast } from 'respcast/svelte'

  const { data } = $props()

  const user = toStore(() => data.userId)
  const client = respcast({ url: '/respcast', authorize: '/api/token', user })

  const chat = channel(client, 'chat:7')
  const sender = publisher(client, 'chat:7')
