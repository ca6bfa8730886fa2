// Another client of the measured process. It is a thread, so that the load's own parsing does not look like a stall.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { parentPort, workerData } from 'node:worker_threads'

const { pid, port } = workerData
const ranMs = () => Number(readFileSync(`/proc/${pid}/schedstat`, 'latin1').split(' ')[0]) / 1e6
const socket = connect({ port, host: '127.0.0.1', noDelay: true })
socket.on('end', () => socket.destroy(new Error('the process died')))
const ping = () => {
  socket.write('PING\r\n')
  return once(socket, 'data')
}

const worst = { waitMs: 0, stallMs: 0 }
const stop = new AbortController()
parentPort.once('message', () => stop.abort())
await ping()
parentPort.postMessage('ready', [])
do {
  const [sentMs, startMs] = [performance.now(), ranMs()]
  await ping()
  const waitMs = performance.now() - sentMs
  worst.waitMs = Math.max(worst.waitMs, waitMs)
  worst.stallMs = Math.max(worst.stallMs, Math.min(waitMs, ranMs() - startMs))
  await sleep(1)
} while (!stop.signal.aborted)
parentPort.postMessage(worst, [])
