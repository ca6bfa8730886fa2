import { describe, expect, onTestFinished, test } from 'vitest'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Node } from '../../support/topologies/node.ts'

describe.each([
  ['presence', 'hscan'],
  ['history', 'unlink'],
])('a gateway with a %s rule, before any client uses it,', (feature, ownCommand) => {
  const directives = { [feature]: 'room:*' }

  test.each([[['SSUBSCRIBE', 'SPUBLISH']], [['SUNSUBSCRIBE']], [[ownCommand.toUpperCase()]]])(
    'is not ready if the upstream lacks %j',
    async (commands) => {
      const renames = commands.flatMap((name) => ['--rename-command', name, ''])
      const node = await Node.start({ directives: renames })
      onTestFinished(() => node.stop())
      const gateway = await GatewayProcess.start({
        upstream: `redis://127.0.0.1:${node.port}`,
        directives: [`--${feature}`, 'room:*'],
        isUnready: true,
      })
      onTestFinished(() => gateway.stop())
      const cause = `${feature} needs commands that are not available: ${commands.join(' ')})`
      await eventually(async () => (await gateway.readiness()).body).toContain(cause)
      expect((await gateway.readiness()).isReady).toBe(false)
      await eventually(() => gateway.log).toContain(cause)
    },
  )

  test.each(['ssubscribe', 'sunsubscribe', 'spublish', 'hlen', ownCommand])(
    'is not ready until its upstream user may run %s',
    async (command) => {
      const fleet = await RealFleet.start()
      await fleet.upstream.ask('ACL', 'SETUSER', 'default', `-${command}`)
      const gateway = await fleet.add('a', { directives, isUnready: true })
      await eventually(() => gateway.problems()).toContainEqual(
        expect.stringContaining(`${feature} needs +${command}`),
      )
      await fleet.upstream.ask('ACL', 'SETUSER', 'default', `+${command}`)
      await gateway.ready()
    },
  )

  test('is not ready if its upstream user may not use the companion channels', async () => {
    const fleet = await RealFleet.start()
    const state = `{respcast:default:data}:${feature}`
    const channels = ['&{respcast:default}*', '&room:*', `&${state}:wake`, `&${state}:marks`]
    await fleet.upstream.ask('ACL', 'SETUSER', 'default', 'resetchannels', ...channels)
    const gateway = await fleet.add('a', { directives, isUnready: true })
    await eventually(() => gateway.problems()).toContainEqual(
      expect.stringContaining(`${feature} needs +ssubscribe on ${state}:c:`),
    )
  })
})

test('a gateway with notify-events is not ready until its upstream user may publish them', async () => {
  const fleet = await RealFleet.start()
  await fleet.upstream.ask('ACL', 'SETUSER', 'default', 'resetchannels', '&{respcast:*')
  const directives = { presence: 'room:*', 'notify-events': 'members' }
  const gateway = await fleet.add('a', { directives, isUnready: true })
  await eventually(() => gateway.problems()).toContainEqual(
    expect.stringContaining('presence needs +publish on __respcast__:join:room:x'),
  )
  await fleet.upstream.ask('ACL', 'SETUSER', 'default', '&__respcast__:*:room:*')
  await gateway.ready()
})
