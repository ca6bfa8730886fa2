import { closeSync, writeSync } from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import {
  collect,
  makeFifo,
  openFifo,
  serverFolder,
  start,
  testStalledReader,
} from '../../integration/host/cli/stalled-log.suite.ts'
import { eventually } from '../../support/wire/opened.ts'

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
  'a pipe on standard output': 'exec "$@" >fifo 2>&1',
  'a terminal on standard output': `exec python3 -c '${ON_TERMINAL}' "$@"`,
  'a FIFO as logfile': 'exec "$@" --logfile fifo',
}

describe('a stalled log reader', () => {
  describe.each(Object.entries(DESTINATIONS))('of %s', (_name, script) => {
    testStalledReader(script)
  })

  test('of standard error does not keep a failed start from exiting', async () => {
    const cwd = serverFolder()
    makeFifo(cwd)
    const fifo = openFifo(cwd)
    onTestFinished(() => closeSync(fifo))
    expect(() => {
      for (;;) writeSync(fifo, Buffer.alloc(4096))
    }).toThrow(/EAGAIN/)
    const { exited } = await start(cwd, 'exec "$@" >fifo 2>&1', ['--hz', 'x'])
    expect(await exited).toBe(1)
  })

  test('that has not opened the FIFO yet does not delay the start, and misses nothing', async () => {
    const cwd = serverFolder()
    makeFifo(cwd)
    const server = await start(cwd, DESTINATIONS['a FIFO as logfile'])
    await (await server.connect()).assertPong()
    const output = collect(openFifo(cwd))
    await eventually('the first line', () => output().includes('ready to accept connections'))
  })
})
