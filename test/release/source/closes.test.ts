import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../support/process.ts'

const SERVER = join(ROOT, 'server')

test('The table of closes is the only place that makes a close', () => {
  const makers: string[] = []
  for (const path of readdirSync(SERVER, { recursive: true, encoding: 'utf8' })) {
    if (!path.endsWith('.ts')) continue
    const source = readFileSync(join(SERVER, path), 'utf8')
    if (/name: '[a-z-]+',\s*output: '|closeReason\(/.test(source)) makers.push(path)
  }
  expect(makers).toEqual([join('access', 'client', 'close.ts')])
})
