import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { checkConfiguration } from '../../../../server/host/cli/check.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

test('--check does not connect to a publish hook', async () => {
  let connections = 0
  const hook = createServer((_request, response) => response.end())
  hook.on('connection', () => connections++).listen(0, '127.0.0.1')
  open.onEnd(() => hook.close().closeAllConnections())
  await once(hook, 'listening')
  const url = `http://127.0.0.1:${(hook.address() as AddressInfo).port}/`
  await checkConfiguration(['--requirepass', 'secret', '--publish-hook', 'room:*', url])
  // An earlier connection would be accepted before this one.
  await fetch(url)
  expect(connections).toBe(1)
})
