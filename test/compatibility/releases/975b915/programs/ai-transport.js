import { useChat } from '@ai-sdk/react'
import { RespcastChatTransport } from 'respcast/ai'

const transport = new RespcastChatTransport({ client })
const { messages, sendMessage, error } = useChat({ id, transport, resume: true })
const cancel = () => transport.cancel(id)
