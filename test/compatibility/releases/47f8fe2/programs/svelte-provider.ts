  import { toStore } from 'svelte/store'
  import { channel, publisher, respcast } from 'respcast/svelte'

  const { data } = $props()
  const user = toStore(() => data.userId)
  const client = respcast({ url: 'https://push.example.com', authorize: '/api/token', user })
  const news = channel(client, 'news')
  const sender = publisher(client, 'news')
