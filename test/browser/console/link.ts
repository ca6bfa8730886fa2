import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { encodeCommand } from '../../support/wire/resp-client.ts'

/** Stands between a page and its server: records the commands, and makes the connection or every command fail. */
export async function tapLink(page) {
  const sockets = new Set()
  const link = {
    sent: [],
    isDown: false,
    /** The server rejects each command. */
    isFailing: false,
    count: (start) => link.sent.filter((line) => start.test(line)).length,
    async cut() {
      link.isDown = true
      await Promise.all([...sockets].map((socket) => socket.close({ code: 1001 })))
      sockets.clear()
    },
  }
  await page.routeWebSocket(/\/ws$/, (socket) => {
    if (link.isDown) return socket.close({ code: 1001 })
    sockets.add(socket)
    const server = socket.connectToServer()
    const reader = new RespReader()
    socket.onMessage((frame) => {
      reader.push(Buffer.from(frame))
      for (let words = reader.next(); words !== undefined; words = reader.next()) {
        link.sent.push(words.map(textOf).join(' '))
        server.send(encodeCommand(...(link.isFailing ? ['NOSUCH'] : words.map(textOf))))
      }
    })
  })
  return link
}
