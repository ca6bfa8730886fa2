import { useRespcastChat } from 'respcast/ai/react'

const { messages, sendMessage, stop, status, error } = useRespcastChat({
  id: 'assistant',
})
