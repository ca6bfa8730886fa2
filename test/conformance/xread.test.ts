/** XREAD of a channel's history, against XREAD of a stream with the same entries. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { openOracle } from '../support/oracle/oracle.ts'
import { connectControl, type Control } from '../support/oracle/oracle-session.ts'
import { compareVersions } from '../support/programs/programs.ts'
import { connectRaw } from '../support/wire/resp-client.ts'
import { startServer, type TestGateway } from '../support/server.ts'
import { escapeBytes, splitWords } from '../support/oracle/transcript.ts'
import { parseReply, stringsOf, type ReplyValue } from '../support/oracle/transcript-values.ts'

const oracle = await openOracle()
const hasLastId =
  oracle.identity.server === 'valkey' || compareVersions(oracle.identity.version, '7.4') >= 0

let server: TestGateway
let theirs: Control
let ours: Control
let epoch: number

/** Publishes here, and adds the resulting entry to the oracle's stream. */
async function add(channel: string, payload: string): Promise<void> {
  await ours.ask('PUBLISH', channel, payload)
  const newest = await ours.ask('XREVRANGE', channel, '+', '-', 'COUNT', '1', 'WITHTIME')
  const [[id, fields]] = parseReply(newest) as [[string, ReplyValue]]
  await theirs.ask('XADD', channel, id, ...stringsOf(fields))
}

/** A new connection to each, the oracle's first. */
async function connectBoth(protocol: string): Promise<Control[]> {
  const both = [await connectControl(oracle.port, oracle.host), await connectControl(server.port)]
  onTestFinished(() => both.forEach((control) => control.close()))
  for (const control of both) await control.ask('HELLO', protocol)
  return both
}

/** Sends a command to both. `E` stands for the epoch. */
function askBoth(both: readonly Control[], line: string): Promise<string[]> {
  const command = splitWords(line.replaceAll(/\bE-/g, `${epoch}-`))
  return Promise.all(both.map(async (control) => escapeBytes(await control.ask(...command))))
}

beforeAll(async () => {
  server = await startServer({ issuer: false, directives: { history: 'xread:*' } })
  theirs = await connectControl(oracle.port, oracle.host)
  ours = await connectControl(server.port)
  epoch = server.core.history.head.epoch
  await theirs.ask('DEL', 'xread:a', 'xread:b', 'xread:live')
  for (const [at, payload] of ['one', '', '\0\xff\r\n', 'four', 'five'].entries()) {
    await add(at % 2 ? 'xread:b' : 'xread:a', payload)
  }
})

afterAll(async () => {
  theirs.close()
  ours.close()
  await server.stop()
  await oracle.stop()
})

describe.each(['2', '3'])('in RESP%s', (protocol) => {
  test.each([
    'XREAD STREAMS xread:a 0',
    'xread streams xread:b xread:none xread:a 0-0 0 E-1',
    'XREAD STREAMS xread:a xread:a E-1 E-3',
    'XREAD COUNT 1 STREAMS xread:a xread:b 0 E-2',
    'XREAD COUNT 0 STREAMS xread:a 0',
    'XREAD COUNT -1 STREAMS xread:a 0',
    'XREAD COUNT 1 BLOCK 0 COUNT 2 STREAMS xread:a 0',
    'XREAD COUNT 9223372036854775807 STREAMS xread:a 0',
    ...(hasLastId ? ['XREAD COUNT 2 STREAMS xread:a xread:b xread:none + + +'] : []),
    'XREAD STREAMS xread:a xread:b $ E-4',
    'XREAD BLOCK 1 STREAMS xread:a $',
    'XREAD BLOCK 1 STREAMS xread:none 0',
    'XREAD STREAMS xread:a',
    'XREAD COUNT 1 STREAMS',
    'XREAD COUNT 1 COUNT 1',
    'XREAD xread:a xread:b 0',
    'XREAD COUNT x STREAMS xread:a 0',
    'XREAD COUNT 1.5 STREAMS xread:a 0',
    'XREAD BLOCK x STREAMS xread:a 0',
    'XREAD BLOCK -1 STREAMS xread:a 0',
    'XREAD BLOCK 0.5 STREAMS xread:a 0',
    'XREAD BLOCK 9223372036854775808 STREAMS xread:a 0',
    'XREAD OTHER 1 STREAMS xread:a 0',
  ])('%s has the same reply', async (line) => {
    const [expected, reply] = await askBoth(await connectBoth(protocol), line)
    expect(reply).toBe(expected)
  })

  test.each([
    ['XREAD STREAMS xread:a xread:b 0', /^-ERR Unbalanced 'xread' list of streams: for each /],
    ['XREAD STREAMS xread:a 1-x', /^-ERR Invalid stream ID specified as stream command argument/],
    ['XREAD STREAMS xread:a -', /^-ERR Invalid stream ID specified as stream command argument/],
    ['XREAD STREAMS xread:a >', /^-ERR /],
    ['XREAD GROUP g c STREAMS xread:a 0', /^-ERR /],
    ['XREAD NOACK STREAMS xread:a 0', /^-ERR /],
  ])('%s has an error that begins alike', async (line, start) => {
    for (const reply of await askBoth(await connectBoth(protocol), line))
      expect(reply).toMatch(start)
  })

  test('a transaction does not block', async () => {
    const [expected, reply] = await Promise.all(
      [oracle, { ...server, host: '127.0.0.1' }].map(async ({ port, host }) => {
        const client = await connectRaw(port, host)
        onTestFinished(() => client.destroy())
        client.send(`HELLO ${protocol}\r\nMULTI\r\nXREAD BLOCK 0 STREAMS xread:a $\r\n`)
        client.send('XREAD STREAMS xread:b 0\r\nEXEC\r\nECHO end\r\n')
        const text = await client.takeUntil('end\r\n')
        return text.slice(text.indexOf('+QUEUED'))
      }),
    )
    expect(reply).toBe(expected)
  })

  test.each(['a message', 'CLIENT UNBLOCK', 'CLIENT UNBLOCK TIMEOUT', 'CLIENT UNBLOCK ERROR'])(
    'a blocked read ends alike after %s',
    async (cause) => {
      const both = await connectBoth(protocol)
      const ids = await Promise.all(
        both.map(async (one) => (await one.ask('CLIENT', 'ID')).slice(1, -2)),
      )
      const replies = askBoth(both, 'XREAD BLOCK 0 STREAMS xread:a xread:live $ $')
      for (const [at, control] of [theirs, ours].entries()) {
        const id = ids[at] ?? ''
        await expect.poll(() => control.ask('CLIENT', 'LIST', 'ID', id)).toContain(' flags=b ')
        expect(await control.ask('INFO', 'clients')).toContain('\nblocked_clients:1\r')
        if (cause === 'a message') continue
        const unblock = cause.split(' ').toSpliced(2, 0, id)
        expect([await control.ask(...unblock), await control.ask(...unblock)]).toEqual([
          ':1\r\n',
          ':0\r\n',
        ])
      }
      if (cause === 'a message') await add('xread:live', 'woken')
      const [expected, reply] = await replies
      expect(reply).toBe(expected)
    },
  )
})
