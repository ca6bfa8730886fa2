import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  constants,
  mkdirSync,
  openSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { describe, expect, test, vi } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/free-port.ts'
import { eventually, opener } from '../../support/opened.ts'
import { ROOT } from '../../support/process.ts'
import { connectRaw, type RawClient } from '../../support/resp-client.ts'

const open = opener()

const SERVER = [process.execPath, join(ROOT, 'dist/server/main.js')]
const PATIENCE = { timeout: 20_000 }
/** Errors repeat this path, so a long one fills the log queue with few lines. */
const ACL_FILE = `acl/${`${'x'.repeat(200)}/`.repeat(15)}users.acl`
const FAILED_SAVE = 'the ACL file cannot be written'
const DROP_NOTICE = 'log lines were dropped'

/** Runs a command on a pseudo-terminal whose other end is copied to standard output. */
const ON_TERMINAL = `
import os, pty, sys
reader, terminal = pty.openpty()
if os.fork() == 0:
    os.close(terminal)
    try:
        while True: os.write(1, os.read(reader, 4096))
    except OSError: os._exit(0)
os.dup2(terminal, 1)
os.dup2(terminal, 2)
os.execv(sys.argv[1], sys.argv[1:])`

/** Shell commands that send the log of the server `"$@"` to each kind of destination. */
const DESTINATIONS = {
  'a socket on standard output': 'exec "$@" 2>&1',
  'a pipe on standard output': 'exec "$@" >fifo 2>&1',
  'a terminal on standard output': 'exec python3 -c "$ON_TERMINAL" "$@"',
  'a FIFO as logfile': 'exec "$@" --logfile fifo',
}

function folderWithFifo(): string {
  const cwd = folderWith()
  mkdirSync(dirname(join(cwd, ACL_FILE)), { recursive: true })
  writeFileSync(join(cwd, ACL_FILE), '')
  execFileSync('mkfifo', ['fifo'], { cwd })
  return cwd
}

/** Opens the FIFO for writing too, so that reading it does not end between two writers. */
function openFifo(cwd: string): number {
  return openSync(join(cwd, 'fifo'), constants.O_RDWR | constants.O_NONBLOCK)
}

function collect(source: Readable | number): () => string {
  const stream = typeof source === 'number' ? new Socket({ fd: source, writable: false }) : source
  open.onEnd(() => void stream.destroy())
  let text = ''
  stream.on('data', (chunk: Buffer) => (text += chunk.toString()))
  return () => text
}

async function start(cwd: string, script: string, more: readonly string[] = []) {
  const admin = await freePort()
  const args = `--port 0 --unixsocket resp.sock --http-port 0 --admin-port ${admin}
    --aclfile ${ACL_FILE} --acl-autosave no --drain-grace-seconds 0 --drain-seconds 0`.split(/\s+/)
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...SERVER, ...args, ...more], {
    cwd,
    env: { PATH: process.env['PATH'], ON_TERMINAL },
  })
  const exited = once(child, 'exit').then(([code]) => code as number | null)
  open.onEnd(async () => {
    child.kill('SIGKILL')
    await exited
    child.stdout.destroy()
  })
  const connect = async (): Promise<RawClient> => {
    const client = await vi.waitFor(() => connectRaw(join(cwd, 'resp.sock')), PATIENCE)
    open.onEnd(() => client.destroy())
    return client
  }
  const scrape = async (): Promise<string> =>
    (await fetch(`http://127.0.0.1:${admin}/metrics`)).text()
  return { child, exited, connect, scrape }
}

async function droppedLines(client: RawClient): Promise<number> {
  client.command('INFO', 'stats')
  return Number(/\blog_lines_dropped:(\d+)/.exec(await client.takeBulk())?.[1])
}

/** Starts a server whose log is not read, and logs errors until lines are dropped. */
async function overflowed(script: string) {
  const cwd = folderWithFifo()
  const fifo = openFifo(cwd)
  const server = await start(cwd, script)
  const client = await server.connect()
  // Each failed ACL SAVE logs an error, and errors are never sampled.
  rmSync(join(cwd, 'acl'), { recursive: true })
  let logged = 0
  do {
    for (let i = 0; i < 50; i++) client.command('ACL', 'SAVE')
    for (let i = 0; i < 50; i++) expect(await client.takeLine()).toMatch(/^-ERR /)
    logged += 50
  } while (!((await droppedLines(client)) > 0))
  let isRead = false
  open.onEnd(() => (isRead ? undefined : closeSync(fifo)))
  const read = (): (() => string) => {
    isRead = script.includes('fifo')
    return collect(isRead ? fifo : server.child.stdout)
  }
  return { ...server, client, logged, read }
}

describe('a stalled log reader', () => {
  describe.each(Object.entries(DESTINATIONS))('of %s', (_name, script) => {
    test(
      'does not block the server; dropped lines are counted and reported once',
      { tags: 'linux' },
      async () => {
        const { child, client, exited, logged, read, scrape } = await overflowed(script)
        await client.assertPong()
        const dropped = await droppedLines(client)
        expect(await scrape()).toContain(`\nrespcast_log_lines_dropped_total ${dropped}\n`)

        const output = read()
        await eventually('the notice', () => output().includes(DROP_NOTICE))
        child.kill('SIGTERM')
        expect(await exited).toBe(0)
        await eventually('the last line', () => /"stopped"\}\r?\n/.test(output()))
        const lines = output()
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line) as { msg: string })
        expect(lines.filter(({ msg }) => msg.startsWith(DROP_NOTICE))).toMatchObject([{ dropped }])
        expect(lines.filter(({ msg }) => msg === FAILED_SAVE)).toHaveLength(logged - dropped)
      },
    )

    test('does not keep the server from exiting', async () => {
      const { child, exited } = await overflowed(script)
      child.kill('SIGTERM')
      expect(await exited).toBe(0)
    })
  })

  test('of standard error does not keep a failed start from exiting', async () => {
    const cwd = folderWithFifo()
    const fifo = openFifo(cwd)
    open.onEnd(() => closeSync(fifo))
    expect(() => {
      for (;;) writeSync(fifo, Buffer.alloc(4096))
    }).toThrow(/EAGAIN/)
    const { exited } = await start(cwd, 'exec "$@" >fifo 2>&1', ['--hz', 'x'])
    expect(await exited).toBe(1)
  })

  test('that has not opened the FIFO yet does not delay the start, and misses nothing', async () => {
    const cwd = folderWithFifo()
    const server = await start(cwd, DESTINATIONS['a FIFO as logfile'])
    await (await server.connect()).assertPong()
    const output = collect(openFifo(cwd))
    await eventually('the first line', () => output().includes('ready to accept connections'))
  })
})
