import { createElement } from 'react'
import { renderToString } from 'react-dom/server'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import {
  RespcastProvider,
  useChannel,
  usePresence,
} from '../../../../../web/bindings/react/index.ts'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'

function Room(): string {
  const room = useChannel('room', { from: 'start', schema: z.string(), initial: 'initial' })
  return `${room.value} ${room.loading} ${room.position} ${usePresence('room').loading}`
}

test('a server renders the initial value as loading, and subscribes to nothing', async () => {
  const server = new TestServer({ history: { room: {} }, presence: ['room'] })
  const client = memoryClient(server.WebSocket)
  onTestFinished(() => client.close())
  const html = renderToString(createElement(RespcastProvider, { client }, createElement(Room)))
  expect(html).toBe('initial true undefined true')
  await client.subscribe('other').ready
  expect(server.subscribers('room')).toBe(0)
})
