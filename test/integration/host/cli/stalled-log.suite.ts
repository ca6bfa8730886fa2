import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { dirname, join } from 'node:path'
import type { Readable } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { eventually } from '../../../support/wire/opened.ts'
import { ROOT } from '../../../support/process.ts'
import { connectRaw, type RawClient } from '../../../support/wire/resp-client.ts'

const SERVER = [process.execPath, join(ROOT, 'dist/server/main.js')]
const PATIENCE = { timeout: 20_000 }
/** Errors repeat this path, so a long one fills the log queue with few lines. */
const ACL_FILE = `acl/${`${'x'.repeat(200)}/`.repeat(15)}users.acl`
const FAILED_SAVE = 'the ACL file cannot be written'
const DROP_NOTICE = 'log lines were dropped'

export function serverFolder(): string {
  const cwd = folderWith()
  mkdirSync(dirname(join(cwd, ACL_FILE)), { recursive: true })
  writeFileSync(join(cwd, ACL_FILE), '')
  return cwd
}

export function makeFifo(cwd: string): void {
  execFileSync('mkfifo', ['fifo'], { cwd })
}

/** Opens the FIFO for writing too, so that reading it does not end between two writers. */
export function openFifo(cwd: string): number {
  return openSync(join(cwd, 'fifo'), constants.O_RDWR | constants.O_NONBLOCK)
}

export function collect(source: Readable | number): () => string {
  const stream = typeof source === 'number' ? new Socket({ fd: source, writable: false }) : source
  onTestFinished(() => void stream.destroy())
  let text = ''
  stream.on('data', (chunk: Buffer) => (text += chunk.toString()))
  return () => text
}

export async function start(cwd: string, script: string, more: readonly string[] = []) {
  const admin = await freePort()
  const args = `--port 0 --unixsocket resp.sock --http-port 0 --admin-port ${admin}
    --aclfile ${ACL_FILE} --acl-autosave no --drain-grace-seconds 0 --drain-seconds 0`.split(/\s+/)
  const child = spawn('/bin/sh', ['-c', script, 'sh', ...SERVER, ...args, ...more], {
    cwd,
    env: { PATH: process.env['PATH'] },
  })
  const exited = once(child, 'exit').then(([code]) => code as number | null)
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await exited
    child.stdout.destroy()
  })
  const connect = async (): Promise<RawClient> => {
    const client = await vi.waitFor(() => connectRaw(join(cwd, 'resp.sock')), PATIENCE)
    onTestFinished(() => client.destroy())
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
  const cwd = serverFolder()
  const hasFifo = script.includes('fifo')
  if (hasFifo) makeFifo(cwd)
  let fifo = hasFifo ? openFifo(cwd) : undefined
  onTestFinished(() => (fifo === undefined ? undefined : closeSync(fifo)))
  const server = await start(cwd, script)
  const client = await server.connect()
  // Each failed ACL SAVE logs an error and its audit line, and neither is ever sampled.
  rmSync(join(cwd, 'acl'), { recursive: true })
  let logged = 0
  do {
    for (let i = 0; i < 50; i++) client.command('ACL', 'SAVE')
    for (let i = 0; i < 50; i++) expect(await client.takeLine()).toMatch(/^-ERR /)
    logged += 100
  } while (!((await droppedLines(client)) > 0))
  const read = (): (() => string) => {
    const source = fifo ?? server.child.stdout
    // The reader closes it from here on.
    fifo = undefined
    return collect(source)
  }
  return { ...server, client, logged, read }
}

/** The tests of one destination. @param script A shell command that sends the log of the server `"$@"` there. */
export function testStalledReader(script: string): void {
  test('does not block the server; dropped lines are counted and reported once', async () => {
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
    expect(lines.filter(({ msg }) => [FAILED_SAVE, 'admin command'].includes(msg))).toHaveLength(
      logged - dropped,
    )
  })

  test('does not keep the server from exiting', async () => {
    const { child, exited } = await overflowed(script)
    child.kill('SIGTERM')
    expect(await exited).toBe(0)
  })
}
