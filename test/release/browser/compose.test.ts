import { expect, onTestFinished, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { startCompose } from './compose.ts'

test.each([
  ["the manual's tokens", { RESPCAST_JWT_ISSUER: undefined, RESPCAST_JWT_AUDIENCE: undefined }],
  ["an accounts service's tokens", {}],
])('deploy/compose takes %s, and rechecks them', async (_name, issuer) => {
  const { variables } = await startCompose()
  const url = variables.RESPCAST_PUBLIC_URL
  const respcast = createBackend({ env: { ...variables, ...issuer, RESPCAST_URL: url } })
  let subscribe = ['team:7']
  const authorize = () => respcast.token('42', { roles: ['member'], subscribe })
  const client = connectBrowser(url, { authorize })
  onTestFinished(() => client.close())
  client.on('denied', () => undefined)
  const all = ['user:42', 'team:7'].map((name) => client.subscribe(name, () => undefined))
  const statuses = () => all.map(({ status }) => status).join()
  await expect.poll(statuses).toBe('live,live')
  subscribe = []
  expect(await respcast.recheck('42')).toMatchObject({ sessions: 1 })
  await expect.poll(statuses).toBe('live,denied')
})
