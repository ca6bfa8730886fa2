import { createElement as h } from 'react'
import { renderToString } from 'react-dom/server'
import { expect, test } from 'vitest'
import { RespcastProvider, useChannel } from '../../../../../web/bindings/react/index.ts'
import { sessionBed, settled } from '../../../../support/client/session-bed.ts'

const Room = (): string => useChannel('room').status

test.each(['/ws', undefined])(
  'a server renders a provider with the url %s, and does not connect',
  async (url) => {
    const { options, printed } = sessionBed()
    expect(
      renderToString(h(RespcastProvider, { ...options, url, user: 'ann', lazy: false }, h(Room))),
    ).toBe('pending')
    await settled()
    expect([options.token.mock.calls, printed]).toEqual([[], []])
  },
)
