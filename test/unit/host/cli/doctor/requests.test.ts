import { afterEach, expect, test, vi } from 'vitest'
import { fetchFacts } from '../../../../../server/host/cli/doctor/requests.ts'

afterEach(() => vi.unstubAllGlobals())

test('incomplete facts are a bad response', async () => {
  const facts = { nowMs: 0, address: '127.0.0.1', forwardedFor: [], health: { problems: [] } }
  vi.stubGlobal('fetch', async () => Response.json(facts))
  const api = { url: ['http://127.0.0.1'], username: 'backend', password: 'pw', source: 'a flag' }
  expect(await fetchFacts(api)).toMatchObject({ code: 'BADRESPONSE' })
})
