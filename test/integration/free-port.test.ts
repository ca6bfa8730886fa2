import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT } from '../support/process.ts'

/** Starts its search where the other process does, and runs until its input ends. */
const PROGRAM = `
  Math.random = () => 0
  const { freePort, freePortRun } = await import('./test/support/network/free-port.ts')
  console.log(JSON.stringify(await Promise.all([freePort(), freePortRun()])))
  process.stdin.resume()`

test('two processes with one pool id get different ports, and can exit', async () => {
  const start = async () => {
    const args = ['--input-type=module', '--eval', PROGRAM]
    const child = spawn(process.execPath, args, { cwd: ROOT, stdio: ['pipe', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill())
    const ports = JSON.parse(String(await once(child.stdout, 'data'))) as number[]
    return { child, ports }
  }
  const processes = [await start(), await start()]

  expect(new Set(processes.flatMap(({ ports }) => ports)).size).toBe(4)
  for (const { child } of processes) {
    child.stdin.end()
    expect(await once(child, 'exit')).toEqual([0, null])
  }
})
