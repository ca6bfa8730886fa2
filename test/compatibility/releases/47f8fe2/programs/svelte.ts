  import { channel, connection } from 'respcast/svelte'

  const news = channel(client, 'news', { codec: 'text' })
  const state = connection(client)
