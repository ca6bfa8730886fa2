import { useSubscription } from 'respcast/react'

useSubscription(`inbox:${userId}`, {
  onMessage: ({ data }) => toast(data.text),
})
