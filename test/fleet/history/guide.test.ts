import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, test } from 'vitest'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { opener } from '../../support/wire/opened.ts'
import { ROOT } from '../../support/process.ts'
import { UPSTREAM_CLI } from '../../support/programs/programs.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'
import type { TestGateway } from '../../support/server.ts'

const PATH = 'docs/guides/history.md'
const PAGE = readFileSync(join(ROOT, PATH), 'utf8')

const open = opener()

/** The blocks of a language that have no name. */
function blocks(language: string): string[] {
  const found = [...PAGE.matchAll(/^```(\w+)\n(.*?)^```$/gms)]
  return found.filter(([, name]) => name === language).map(([, , text = '']) => text)
}

/** Starts a server with the rules of the guide. */
function startServer(): Promise<TestGateway> {
  const lines = blocks('conf').join('').trim().split('\n')
  return open.server({ directives: { history: lines.map((line) => line.split(' ').slice(1)) } })
}

describe('docs/guides/history.md and docs/operate/history.md', () => {
  test("has a command that deletes the history's keys, and no others", async () => {
    const fleet = await RealFleet.start()
    const { upstream } = fleet
    const gateway = await fleet.add('a', { directives: { history: [['room:*']] } })
    await upstream.ask('PUBLISH', 'room:a b', 'x')
    await eventually(() => gateway.metric('respcast_history_channels')).toBe(1)
    await gateway.stop()
    const command = namedBlock('docs/operate/history.md', 'delete-history')
    const script = command.replace('redis-cli ', `"$0" -p ${upstream.port} `)
    await promisify(execFile)('sh', ['-ec', script, UPSTREAM_CLI])
    expect(await upstream.ask('KEYS', '*:data}*')).toEqual([])
    expect(await upstream.ask('EXISTS', '{respcast:default}:state')).toBe(1)
  })

  test('is right that a role with +@stream reads the past of its own rooms, and cannot erase it', async () => {
    const server = await startServer()
    const backend = await open.tcp(server)
    const selector = '(resetchannels +subscribe +@stream &room:{claim.rooms[]})'
    await backend.assertReply(['ACL', 'SETUSER', 'role:member', selector], '+OK\r\n')
    await backend.assertReply(['PUBLISH', 'room:7', 'earlier'], ':0\r\n')

    const token = await server.mint('42', { roles: ['member'] }, { claims: { rooms: ['7'] } })
    const page = await open.webSocket(server, { token })
    await page.takeAccepted('jwt:42')
    for (const denied of ['XSUBSCRIBE STREAMS room:8 0', 'XTRIM room:7 MAXLEN 0']) {
      page.command(...denied.split(' '))
      expect(await page.takeLine()).toMatch(/^-NOPERM /)
    }
    page.command('XSUBSCRIBE', 'STREAMS', 'room:7', '0')
    const replay = await page.takeUntil(`${server.core.history.head.epoch}-1\r\n`)
    expect(replay).toContain('xmessage\r\n$6\r\nroom:7\r\n$7\r\nearlier\r\n')
  })
})
