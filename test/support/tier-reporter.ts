import type { Reporter, TestCase, TestModule } from 'vitest/node'

/** Tags of tests that need something of the operating system. They are skipped elsewhere. */
export const PLATFORM_TAGS = [
  {
    name: 'posix',
    description: 'needs a POSIX system: signals, file modes, Unix sockets or a shell',
    skip: process.platform === 'win32',
  },
  { name: 'linux', description: 'needs Linux', skip: process.platform !== 'linux' },
]

const OTHER_TIERS = `Other tiers (see docs/internals/testing.md):
  npm run test:integration  a standalone server in depth, and released data; needs only Node.js
  npm run test:fleet        gateways, workers and conformance; needs Valkey or Redis
  npm run test:browser      the client, console, playground and examples; needs Chromium
  bash .ci/release          packages, other languages, proxies and the soak test`

/** Ends a run with the reason for each skipped test and, after `npm test`, with the other tiers. */
export default class TierReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const counts = new Map<string, number>()
    for (const module of modules) {
      for (const test of module.children.allTests('skipped')) {
        const reason = reasonOf(test)
        if (reason === undefined) continue
        const line = `${module.relativeModuleId}: ${reason}`
        counts.set(line, (counts.get(line) ?? 0) + 1)
      }
    }
    for (const [line, count] of counts) console.log(`Skipped ${count} in ${line}`)
    if (process.env['npm_lifecycle_event'] === 'test') console.log(OTHER_TIERS)
  }
}

/** Undefined for a test that a filter or a failed hook left out. */
function reasonOf(test: TestCase): string | undefined {
  const result = test.result()
  const tag = PLATFORM_TAGS.find(({ name, skip }) => skip && test.tags.includes(name))
  return tag?.description ?? (result.state === 'skipped' ? result.note : undefined)
}
