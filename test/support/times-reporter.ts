import { appendFileSync } from 'node:fs'
import type { Reporter, TestModule } from 'vitest/node'

/** Appends the seconds of each test file, with its imports and hooks, to the file that `RESPCAST_TEST_TIMES` names. */
export default class TimesReporter implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    const path = process.env['RESPCAST_TEST_TIMES']
    if (!path) return
    const { setupDuration, collectDuration, duration } = module.diagnostic()
    const seconds = (setupDuration + collectDuration + duration) / 1000
    appendFileSync(path, `${seconds.toFixed(1)} ${module.relativeModuleId}\n`)
  }
}
