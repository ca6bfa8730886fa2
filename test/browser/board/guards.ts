import { once } from 'node:events'
import { expect, onTestFinished } from 'vitest'
import { WebSocket } from 'ws'
import { RETRY_PING } from '../../../shared/protocol/retry-window.ts'
import { PATIENCE } from '../example.ts'

const [CARDS, POINTERS] = ['board:launch:cards', 'board:launch:pointers']

/** Connects a member without the client library. */
async function connect(board) {
  const response = await board.post('token', { channels: [CARDS, POINTERS] })
  const socket = new WebSocket(board.socketUrl, ['resp3', `bearer.${await response.text()}`], {
    origin: board.origin,
  })
  onTestFinished(() => socket.terminate())
  const seen = { replies: '', closeCode: 0 }
  socket.on('message', (data: Buffer) => (seen.replies += data.toString()))
  socket.on('close', (code) => (seen.closeCode = code))
  await once(socket, 'open')
  const emit = (channel, event, data) =>
    socket.send(`PUBLISH ${channel} '${JSON.stringify({ event, data })}'`)
  return { socket, seen, emit }
}

/** Checks access and validation, of requests and of a page's events. */
export async function expectRejections(board): Promise<void> {
  const [card] = board.stored()
  for (const [body, headers, status] of [
    [card, {}, 403],
    [card, { 'x-share-key': 'wrong' }, 403],
    [card, { 'x-user': 'eve' }, 403],
    [{ ...card, x: 101 }, undefined, 400],
  ])
    expect((await board.post('boards/launch/cards', body, headers)).status).toBe(status)

  const { seen, emit } = await connect(board)
  emit(CARDS, 'cardSaved', card)
  emit(POINTERS, 'pointerMoved', { cursor: { x: 'left', y: 0 }, held: null })
  await expect.poll(() => seen.replies, PATIENCE).toMatch(/-NOPERM.*-REJECTED/s)
}

/** Proves that the public limits are in effect. The time until a fast sender is closed depends on the machine's load, so it asks for that rate. */
export async function expectPublicLimits(board): Promise<void> {
  const { socket, seen } = await connect(board)
  socket.send(`PING "${RETRY_PING}"`)
  // A pipeline is half a second of `ws-publish-rate`, or 64 without that limit.
  await expect.poll(() => seen.replies, PATIENCE).toContain('pipeline\r\n:25\r\n')

  // Each server allows a user 32 connections.
  const length = board.gateways ? 65 : 33
  const all = await Promise.all(Array.from({ length }, () => connect(board)))
  await expect.poll(() => all.map((each) => each.seen.closeCode), PATIENCE).toContain(4429)
}
