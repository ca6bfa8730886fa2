import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { skewedClockEnv } from '../../support/topologies/clock-skew.ts'

test.each([120_000, -120_000])('A process runs with its wall clock shifted by %i ms', (skewMs) => {
  const script = 'JSON.stringify([Date.now(), new Date().getTime(), new Date(5).getTime()])'
  const beforeMs = Date.now()
  const output = execFileSync(process.execPath, ['-p', script], { env: skewedClockEnv(skewMs) })
  const afterMs = Date.now()
  const [now, constructed, explicit] = JSON.parse(output.toString()) as [number, number, number]
  for (const ms of [now, constructed]) {
    expect(ms - skewMs).toBeGreaterThanOrEqual(beforeMs)
    expect(ms - skewMs).toBeLessThanOrEqual(afterMs)
  }
  expect(explicit).toBe(5)
})
