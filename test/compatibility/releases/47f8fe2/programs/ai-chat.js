import { RespcastChatTransport } from 'respcast/ai'

const transport = new RespcastChatTransport({ client, setMessages: (update) => (chat.messages = update(chat.messages)) })
const chat = new Chat({ id, transport })
const resumed = chat.resumeStream()
const stop = () => transport.cancel(id) // chat.stop() only disconnects this page
