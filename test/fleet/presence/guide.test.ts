import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { inMemory, inUpstream } from '../../support/deployments.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { ROOT } from '../../support/process.ts'
import { UPSTREAM_CLI } from '../../support/programs/programs.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'

const PAGE = readFileSync(join(ROOT, 'docs/guides/presence.md'), 'utf8')

function blocks(language: string): string[] {
  const found = [...PAGE.matchAll(/^```(\w+)\n(.*?)^```$/gms)]
  return found.filter(([, name]) => name === language).map(([, , text = '']) => text)
}

function valuesOf(directive: string): string[][] {
  const lines = blocks('conf').join('').split('\n')
  return lines
    .map((line) => line.split(' '))
    .flatMap(([name, ...rest]) => (name === directive ? [rest] : []))
}

const DIRECTIVES: Directives = {
  presence: valuesOf('presence'),
  'notify-events': valuesOf('notify-events').flat().join(' '),
}

/** Starts the command of a shell block. @returns What a terminal shows so far, and the command's end. */
function start(block: string, port: number) {
  const script = block.replace('redis-cli -p 6380', `exec "$0" --no-raw -p ${port}`)
  const child = spawn('sh', ['-c', script, UPSTREAM_CLI])
  onTestFinished(() => void child.kill())
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  // Only some versions print this hint.
  return { output: () => output.replace(/^Reading messages.*\n/, ''), ended: once(child, 'close') }
}

async function run(block: string, port: number): Promise<string> {
  const { output, ended } = start(block, port)
  await ended
  return output()
}

/** Logs in with the role `member`, and subscribes. */
async function member(port: number, sub: string, room: number) {
  const request = {
    ...{ iss: TEST_ISSUER, aud: TEST_AUDIENCE, claim: 'respcast', sub, lifetimeSeconds: 3600 },
    grants: { roles: ['member'], info: { name: 'Ann' } },
    claims: { rooms: [room] },
  }
  const page = await LineConnection.open(port, await mintToken(TEST_SECRET, request, systemClock))
  page.raw.command('SUBSCRIBE', `room:${room}`)
  expect(await page.ask('PING')).toEqual(['PONG'])
  return page
}

describe.each([
  ['memory', inMemory],
  ['upstream', inUpstream],
])('docs/guides/presence.md in %s', (_name, launch) => {
  const [events = '', ...untested] = blocks('sh')
  const role =
    'redis-cli -p 6380 ACL SETUSER role:member "(resetchannels +subscribe +presence &room:{claim.rooms[]} &user:{sub})"'

  test('shows the output of each shell example', async () => {
    const ports = await launch(DIRECTIVES)
    await run(role, ports.first)

    const backend = start(events, ports.backend)
    await eventually(backend.output).toContain('psubscribe')
    const bob = await member(ports.second, '43', 8)
    expect(await bob.ask('PRESENCE', 'COUNT', 'room:8')).toEqual(['1'])
    bob.raw.command('UNSUBSCRIBE')
    await eventually(() => [backend.output()]).toEqual(blocks('text'))
    expect(untested).toEqual([])
  })

  test("is right that a role with +presence sees only its own rooms, and cannot appear in another user's channel", async () => {
    const { first } = await launch(DIRECTIVES)
    await run(role, first)
    const ann = await member(first, '42', 7)
    expect(await ann.ask('PRESENCE', 'WATCH', 'room:7')).toEqual(['OK'])
    for (const denied of ['PRESENCE WATCH room:8', 'PRESENCE COUNT user:43', 'SUBSCRIBE user:43']) {
      expect(await ann.ask(...denied.split(' '))).toEqual([expect.stringMatching(/^NOPERM /)])
    }
  })

  test('is right that a history rule keeps events', async () => {
    const { first } = await launch({ ...DIRECTIVES, history: [['__respcast__:*']] })
    await run(role, first)
    const backend = await LineConnection.follow(first, '__respcast__:join:room:7')
    await member(first, '42', 7)
    await eventually(() => backend.events).toEqual(['jwt:42'])
    expect(await backend.ask('XRANGE', '__respcast__:join:room:7', '-', '+')).toContain('jwt:42')
  })
})
