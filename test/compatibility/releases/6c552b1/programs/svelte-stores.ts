  import { channel, connection } from 'respcast/svelte'

  const chat = channel(client, 'chat:7')
  const state = connection(client)
