import { expect, onTestFinished, test } from 'vitest'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeCertificates } from '../../support/network/certificates.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { commandHere } from '../../support/process.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import { Node } from '../../support/topologies/node.ts'

test('a deploy with the users of init in a variable serves after one with requirepass', async () => {
  const fleet = await RealFleet.start()
  const old = await fleet.add('old', { env: { RESPCAST_CONF_REQUIREPASS: 'old' } })
  const folder = folderWith()
  await commandHere(['init'], folder)
  const text = (name) => readFileSync(join(folder, name), 'utf8').trim()
  const users = text('users.acl').replaceAll(/^(user |#.*)/gm, '')
  const next = await fleet.add('next', {
    env: { RESPCAST_CONF_USER: users, RESPCAST_CONF_JWT_CEILING: 'browsers' },
  })
  expect(await next.ask(`AUTH jwt ${await tokenOf('42')}`, 'SUBSCRIBE room:7')).toEqual([
    'subscribe',
    'room:7',
    1,
  ])
  expect(await next.ask(`AUTH backend ${text('backend-password')}`)).toBe('OK')
  expect([await old.ask('AUTH old'), await next.ask('AUTH old')]).toEqual([
    'OK',
    expect.stringMatching(/^-WRONGPASS/),
  ])
})

test('a self-signed upstream works with the directive that its error names', async () => {
  const certificates = await makeCertificates()
  const { cert, key } = certificates.stranger
  const port = await freePort()
  const valkey = await Node.start({
    directives: [
      '--tls-port',
      `${port}`,
      '--tls-cert-file',
      cert,
      '--tls-key-file',
      key,
      '--tls-auth-clients',
      'no',
    ],
  })
  onTestFinished(() => valkey.stop().then(() => certificates.remove()))
  const directives = { upstream: `rediss://127.0.0.1:${port}` }
  const gateway = await (await RealFleet.start()).add('a', { directives, isUnready: true })
  await eventually(async () => (await gateway.problems()).join()).toContain(
    'upstream-tls-verify no',
  )
  await gateway.restart({ directives: { ...directives, 'upstream-tls-verify': 'no' } })
  expect(await gateway.ask('PUBLISH news hello')).toBe(0)
})

test('each database has its own users, and one that does not exist is named', async () => {
  const fleet = await RealFleet.start()
  const add = (database, isUnready = false) =>
    fleet.add(`db${database}`, {
      directives: {
        upstream: `redis://127.0.0.1:${fleet.upstream.port}/${database}`,
        'upstream-namespace': 'default',
      },
      isUnready,
    })
  const [one, two, missing] = [await add(1), await add(2), await add(99, true)]
  expect(await one.ask('ACL SETUSER ann')).toBe('OK')
  expect(await two.ask('ACL SETUSER bob', 'ACL USERS')).toEqual(['bob', 'default'])
  expect(await fleet.upstream.ask('DBSIZE')).toBe(0)
  await eventually(async () => (await missing.problems()).join()).toContain('rejected SELECT 99')
})
