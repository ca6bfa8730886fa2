import { expect, onTestFinished, test, vi } from 'vitest'
import { defineChannels } from '../../../shared/backend/index.ts'
import { openPage, startApplication } from '../../support/declared.ts'
import { namedBlock } from '../../support/named-blocks.ts'
import { run } from '../../support/packaged.ts'

test("the guide's Python route grants literal names, and follows a recheck", async () => {
  vi.stubEnv('RESPCAST_JWT_SECRET', 'x'.repeat(32))
  onTestFinished(() => void vi.unstubAllEnvs())
  const { respcast, origin } = await startApplication(defineChannels({ 'org:{id}': {} }))
  const program = `${namedBlock('docs/minting.md', 'token_route.py')}
import json, sys
print(token_for("ann", json.loads(sys.argv[1])["channels"], lambda user, name: name != sys.argv[2]), end="")`
  let forbidden = ''
  const route = async (request) =>
    new Response(
      (await run('.', '/usr/bin/python3', ['-c', program, await request.text(), forbidden])).stdout,
    )
  const { client } = openPage(`${origin}/respcast`, route)
  client.on('denied', () => undefined)
  const all = ['org:1', 'org:2', 'org:*'].map((name) => client.subscribe(name, () => undefined))
  const statuses = () => all.map(({ status }) => status).join()
  await expect.poll(statuses).toBe('live,live,live')
  forbidden = 'org:2'
  await respcast.recheck('ann')
  // As a pattern, org:* would keep org:2.
  await expect.poll(statuses).toBe('live,denied,live')
})
