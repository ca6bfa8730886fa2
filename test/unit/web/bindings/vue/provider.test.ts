import { createSSRApp, h } from 'vue'
import { renderToString } from 'vue/server-renderer'
import { expect, test } from 'vitest'
import { RespcastProvider, useChannel } from '../../../../../web/bindings/vue/index.ts'
import { sessionBed, settled } from '../../../../support/client/session-bed.ts'

test('a server renders the children of a provider, and does not connect', async () => {
  const { options, printed } = sessionBed()
  const Room = { setup: () => ({ room: useChannel('room') }), template: '{{ room.status }}' }
  const render = () => h(RespcastProvider, { ...options, user: 'ann', lazy: false }, () => h(Room))
  expect(await renderToString(createSSRApp({ render }))).toContain('pending')
  await settled()
  expect([options.token.mock.calls, printed]).toEqual([[], []])
})
