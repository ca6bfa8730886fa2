import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { ROOT } from '../../support/process.ts'
import { variants } from '../../support/variants.ts'

/** The two ways in which `sh -c` runs a lone command, whichever shell this machine has. */
const SHELLS = {
  'replaces itself': 'eval "exec $2"',
  'stays in between': 'eval "$2"; exit $?',
}

/** Runs `npm start` in a process group of its own, as a terminal does. */
function npmStart(shell: keyof typeof SHELLS, args: readonly string[]) {
  const dir = folderWith({ shell: `#!/bin/sh\n${SHELLS[shell]}\n` })
  chmodSync(join(dir, 'shell'), 0o755)
  const flags = ['--silent', '--no-update-notifier', `--script-shell=${join(dir, 'shell')}`]
  const npm = spawn('npm', ['start', ...flags, '--', '--dir', dir, ...args], {
    cwd: ROOT,
    env: { PATH: process.env['PATH'], HOME: dir },
    detached: true,
  })
  const pid = Number(npm.pid)
  let output = ''
  for (const stream of [npm.stdout, npm.stderr]) stream.on('data', (data) => (output += data))
  let isOver = false
  // The server inherits the pipes, so they close only when it has ended too.
  const closed = once(npm, 'close').finally(() => (isOver = true))
  onTestFinished(async () => {
    if (!isOver) process.kill(-pid, 'SIGKILL')
    await closed
  })
  return { npm, pid, closed, output: () => output }
}

describe('npm start', { tags: 'posix' }, () => {
  test.each(
    variants(
      [
        ['SIGINT', 'the process group', 'replaces itself'],
        ['SIGINT', 'the process group', 'stays in between'],
        ['SIGTERM', 'the process group', 'stays in between'],
        ['SIGINT', 'npm alone', 'replaces itself'],
        ['SIGTERM', 'npm alone', 'stays in between'],
      ] as const,
      (_, at) => at === 0 || at === 4,
    ),
  )('drains once on %s to %s, under a shell that %s', async (signal, target, shell) => {
    const port = await freePort()
    const args = `--port ${port} --http-port 0 --admin-port 0 --warm-up no --drain-grace-seconds 1 --drain-seconds 0`
    const { pid, closed, output } = npmStart(shell, args.split(' '))
    await expect.poll(output, { timeout: 25_000 }).toContain('ready to accept connections')
    // Without a client, SIGINT does not drain.
    const client = connect(port, '127.0.0.1').on('error', () => {})
    onTestFinished(() => void client.destroy())
    client.write('PING\r\n')
    await once(client, 'data')

    process.kill(target === 'npm alone' ? pid : -pid, signal)
    await closed
    expect(output().match(/received shutdown signal/g)).toHaveLength(1)
    expect(output()).toContain('stopped')
  })

  test('exits with the code of the server', async () => {
    const { npm, closed, output } = npmStart('stays in between', ['--nonsense', '1'])
    await closed
    expect(output()).toContain("unknown directive 'nonsense'")
    expect(npm.exitCode).toBe(1)
  })
})

test('no npm script uses syntax that cmd.exe lacks', () => {
  const manifest = readFileSync(join(ROOT, 'package.json'), 'utf8')
  const { scripts } = JSON.parse(manifest) as { scripts: Record<string, string> }
  for (const script of Object.values(scripts)) {
    expect(script).not.toMatch(/['$;]|(^|&& )(exec |\w+=)/)
  }
})
