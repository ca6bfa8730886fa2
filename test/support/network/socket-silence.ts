import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { onTestFinished } from 'vitest'

/** Watches the sockets of this process's HTTP requests. Node.js times them by the real clock, which a test cannot advance. */
export function socketSilence() {
  const sockets = new Set<Socket>()
  let requests = 0
  const add = ({ socket }): void => {
    sockets.add(socket)
    requests++
  }
  subscribe('http.server.request.start', add)
  onTestFinished(() => void unsubscribe('http.server.request.start', add))
  return {
    requests: () => requests,
    /** Fires each inactivity timeout that this much silence would fire. @returns Their number. */
    pass(ms: number): number {
      const due = [...sockets].filter(
        ({ timeout, destroyed }) => !destroyed && timeout && timeout <= ms,
      )
      for (const socket of due) socket.emit('timeout')
      return due.length
    },
  }
}
