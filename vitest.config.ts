import { availableParallelism } from 'node:os'
import { fileURLToPath } from 'node:url'
import { defaultExclude, defineConfig, type TestProjectInlineConfiguration } from 'vitest/config'
import { PLATFORM_TAGS } from './test/support/tier-reporter.ts'
import { VARIANT_FILES } from './test/support/variant-files.ts'

type Options = NonNullable<TestProjectInlineConfiguration['test']>

const PREPARE = 'test/support/prepare-tier.ts'
const SEED = 'test/support/property-seed.ts'
const NODE_COMPILE_CACHE = fileURLToPath(new URL('node_modules/.cache/node', import.meta.url))

const LEFT_OUT = process.env['RESPCAST_VARIANTS']
  ? []
  : Object.keys(VARIANT_FILES).map((name) => `test/${name}.test.ts`)

/** A part of a tier. docs/internals/testing.md says which tests belong where. */
function project(name: string, folders: string[], options: Options = {}) {
  const test: Options = {
    name,
    include: folders.map((folder) => `test/${folder}/**/*.test.ts`),
    globalSetup: PREPARE,
    setupFiles: [SEED, ...(name.startsWith('release:') ? [] : ['test/support/isolate-file.ts'])],
    tags: PLATFORM_TAGS,
    env: /^(quick|release)/.test(name) ? {} : { NODE_COMPILE_CACHE },
    // Many tests embed a server with a setup mistake. Those that check its warning spy on `emitWarning`.
    execArgv: ['--disable-warning=RespcastWarning'],
    // Tests keep no state in modules, so files share one module graph: imports are most of a short file's time.
    isolate: false,
    fsModuleCache: true,
    // Many files wait for other processes, so three workers pay off even on two cores.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    // These only end a test that hangs.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // The default of 1 s is a timing assertion that a busy machine fails.
    expect: { poll: { timeout: 15_000 } },
    ...options,
    exclude: [...(options.exclude ?? defaultExclude), ...LEFT_OUT],
  }
  return { test }
}

/** Runs after the projects of a lower order, and so has the CPU to itself. */
const alone = (groupOrder: number, maxWorkers: number) => ({ maxWorkers, sequence: { groupOrder } })

/** All files share one browser, each with its own contexts. */
const IN_CHROMIUM = { globalSetup: [PREPARE, 'test/browser/shared-chromium.ts'] }

/** For the client's tests that use only its exports: the built files take the place of the sources. */
const BUILT_CLIENT = {
  setupFiles: 'test/support/assert-built-client.ts',
  // Its entries ignore `alias`, so another project's would mix the sources with the built files.
  fsModuleCache: false,
  alias: Object.entries({ '(index|errors)': 'client', 'fallback/fallback': 'fallback' }).map(
    ([source, built]) => ({
      find: new RegExp(`^.*/web/client/${source}\\.ts$`),
      replacement: fileURLToPath(new URL(`dist/client/${built}.js`, import.meta.url)),
    }),
  ),
}

/** These count fake timers. In a shared worker, a real timer of an earlier file can fire meanwhile and add one. */
const ISOLATED = [
  'test/unit/{backend,web/ai}/stream/*.test.ts',
  // It counts the long polls of the process.
  'test/unit/backend/answers/changes.test.ts',
  // It loads the library anew, which takes Vite's module runner.
  'test/unit/web/client/index.test.ts',
]

/** The same in the integration tier. */
const INTEGRATION_ISOLATED = [
  'test/property/stream.test.ts',
  'test/property/access/{app-defaults,sign-in,tabs}.test.ts',
  // They replace the timers of the process.
  'test/property/{client,live}-model.test.ts',
  // It fills the budget of the process.
  'test/integration/backend/channels/callback-budget.test.ts',
]

/** Each further worker would only load and optimize the same modules again. */
const CPU_BOUND = alone(1, availableParallelism())

/** Builds nothing: `dist/` may be stale or missing. Vitest runs the setup of a project only if one of its files is selected. */
const FROM_SOURCES = { ...CPU_BOUND, globalSetup: [] }

/** Slow, and on fake timers. */
const ACCESS_PROMISES =
  'test/property/access/{busy-site,in-flight,promises,round-trips,scenarios}.test.ts'

/** Once called, `embed` adopts every server of its process. */
const EMBED =
  'test/integration/{host/embedding/framework/embed,host/embedding/deploys,defaults}.test.ts'

const FROM_TARBALLS = {
  globalSetup: [PREPARE, 'test/release/packages/pack.ts'],
  testTimeout: 240_000,
  hookTimeout: 240_000,
  ...alone(3, 2),
}

/** The folders of `test/release` that have a job of their own in .ci/release. `release:tools` takes the rest. */
const RELEASE_PROJECTS = [
  project('release:docs', ['release/docs']),
  project('release:languages', ['release/languages', 'release/frameworks']),
  project('release:backends', ['release/backends'], {
    globalSetup: [...IN_CHROMIUM.globalSetup, 'test/release/backends/new-applications.ts'],
    testTimeout: 240_000,
    ...alone(2, 2),
  }),
  project('release:image', ['release/image'], { ...FROM_TARBALLS, hookTimeout: 900_000 }),
  project('release:upgrade', ['release/upgrade'], FROM_TARBALLS),
  project('release:access', ['release/access']),
  project('release:browser', ['release/browser'], { ...IN_CHROMIUM, ...alone(2, 2) }),
  project('release:engines', ['release/engines'], alone(2, 2)),
  project('release:packages', ['release/packages'], FROM_TARBALLS),
  project('release:hosts', ['release/hosts'], FROM_TARBALLS),
  project('release:outbox', ['release/outbox'], { ...FROM_TARBALLS, hookTimeout: 600_000 }),
  project('release:stacks', ['release/stacks'], { ...FROM_TARBALLS, hookTimeout: 600_000 }),
]

export default defineConfig({
  test: {
    // Console output, such as errors that the client logs by design, is shown for failed tests only.
    silent: 'passed-only',
    reporters: [
      process.stdout.isTTY ? 'dot' : 'minimal',
      './test/support/tier-reporter.ts',
      './test/support/times-reporter.ts',
    ],
    coverage: {
      include: ['{server,shared,web}/**/*.{ts,tsx}'],
      reporter: ['text-summary', 'html'],
    },
    projects: [
      project('quick', ['unit'], {
        exclude: [...defaultExclude, ...ISOLATED],
        ...FROM_SOURCES,
        // Node.js strips the types itself, which takes a third less time than Vite's module runner.
        experimental: { viteModuleRunner: false, nodeLoader: false },
      }),
      project('quick:isolated', [], { include: ISOLATED, isolate: true, ...FROM_SOURCES }),
      project('quick:e2e', ['e2e'], CPU_BOUND),

      project('integration', [], {
        include: ['test/{integration,compatibility,property}/**/*.test.ts'],
        exclude: [...defaultExclude, ACCESS_PROMISES, EMBED, ...INTEGRATION_ISOLATED],
      }),
      project('integration:isolated', [], {
        include: [ACCESS_PROMISES, EMBED, ...INTEGRATION_ISOLATED],
        isolate: true,
      }),

      // Projects start in the order of their names, and these files take longest.
      project('fleet:access', ['fleet/access']),
      project('fleet:gateways', ['fleet'], { exclude: ['test/fleet/{access,outbox}/**'] }),
      project('fleet:outbox', ['fleet/outbox']),
      project('fleet:conformance', ['conformance']),

      project('browser', ['browser'], { ...IN_CHROMIUM, ...alone(2, 2) }),

      ...RELEASE_PROJECTS,
      project('release:built', [], {
        ...BUILT_CLIENT,
        include: [
          'test/unit/web/client/{scenarios,subscription,presence,fallback}/*.test.ts',
          'test/unit/web/client/connection/{connection,refresh}.test.ts',
          'test/integration/web/client/scenarios/*.test.ts',
          'test/integration/client-{resume,follow,presence}.test.ts',
        ],
      }),
      project('release:tools', ['release'], {
        exclude: RELEASE_PROJECTS.flatMap(({ test }) => test.include ?? []),
      }),
      project('release:properties', ['property'], {
        exclude: INTEGRATION_ISOLATED,
        isolate: true,
        env: { RESPCAST_PROPERTY_SCALE: '4' },
        testTimeout: 240_000,
      }),
      // Debian's Redis is the oldest upstream that is supported.
      project('release:redis', [], {
        include: ['test/fleet/**/*.test.ts', 'test/conformance/query-buffer.test.ts'],
        env: { RESPCAST_TEST_UPSTREAM: 'redis-server' },
      }),
    ],
  },
})
