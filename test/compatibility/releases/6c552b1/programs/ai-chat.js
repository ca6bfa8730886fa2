import { RespcastChatTransport } from 'respcast/ai'

const transport = new RespcastChatTransport({
  client,
  setMessages(update) {
    chat.messages = update(chat.messages)
  },
})
const chat = new Chat({ id, transport })

// Load the stored chat, and follow an answer that is still running.
const resumed = chat.resumeStream()

// This ends the answer. chat.stop() would only disconnect this page.
const stop = () => transport.cancel(id)
