import { availableParallelism } from 'node:os'
import { fastify } from 'fastify'
import { expect, test } from 'vitest'
import { loadConfig } from '../../../../server/foundation/config/load.ts'
import { Config } from '../../../../server/foundation/config/store.ts'
import { addValidators } from '../../../../server/foundation/config/validators.ts'
import { adminPorts, workerCount } from '../../../../server/foundation/config/workers.ts'
import { respcast } from '../../../../server/index.ts'

const UPSTREAM = '--upstream redis://127.0.0.1:6379'

function checked(line: string): Config {
  const config = new Config(loadConfig({ argv: line.split(' '), env: {}, cwd: '/' }))
  addValidators(config)
  config.check()
  return config
}

test('workers gives the count and the admin ports', () => {
  expect(workerCount(checked('--workers 1'))).toBe(1)
  expect(workerCount(checked(`--workers auto ${UPSTREAM}`))).toBe(
    Math.min(availableParallelism(), 128),
  )
  expect(adminPorts(checked(`--workers 3 --admin-port 9000 ${UPSTREAM}`))).toEqual([
    9000, 9001, 9002,
  ])
  expect(adminPorts(checked(`--workers 3 --admin-port 0 ${UPSTREAM}`))).toEqual([])
})

test.each([
  ...['0', '-1', '129', '1.5', '02', 'all'].map((bad) => [
    `--workers ${bad}`,
    "'auto' or a number",
  ]),
  ['--workers 2', 'run a local Valkey'],
  ['--workers auto', 'run a local Valkey'],
  [`--workers 2 ${UPSTREAM} --upstream-control no`, 'upstream-control yes is required'],
  [`--workers 2 ${UPSTREAM} --admin-port 65535`, 'choose a lower admin-port'],
  [`--workers 2 ${UPSTREAM} --admin-port 8079`, 'includes http-port'],
])('%s is rejected', (line, message) => {
  expect(() => checked(line)).toThrow(message)
})

test('The plugin rejects workers', async () => {
  const app = fastify()
  await expect(app.register(respcast, { directives: { workers: '2' } })).rejects.toThrow(
    'workers: the application owns the process',
  )
})
