import { readFileSync } from 'node:fs'
import { builtinModules } from 'node:module'
import { posix } from 'node:path'

/** Files go no deeper than this below their layer. */
const DEEPEST = 3

const { dependencies } = JSON.parse(readFileSync(new URL('package.json', import.meta.url), 'utf8'))

const WHO = 'see the map in docs/internals/architecture.md'

/**
 * The folders and files of the server, lowest first. Each may import only those before it, types included, so there can be no
 * cycle. The value lists the packages and Node.js modules that it may use.
 */
export const LAYERS = {
  // Backends import it on any runtime, so it has no Node.js module.
  backend: ['ai', 'jose'],
  'foundation/base': ['@exodus/bytes', 'node:fs', 'node:net', 'pino'],
  'foundation/storage': [
    'node:crypto',
    'node:fs',
    'node:os',
    'node:path',
    'node:worker_threads',
    'node:zlib',
  ],
  'foundation/audit': ['node:fs', 'node:path'],
  'foundation/config': [
    'fastest-levenshtein',
    'node:child_process',
    'node:fs',
    'node:os',
    'node:path',
  ],
  'core/resp': [],
  'core/delivery': ['node:buffer', 'node:zlib'],
  'core/pubsub': [],
  'fleet/upstream': ['node:crypto', 'node:net', 'node:tls'],
  'fleet/broker': ['node:crypto'],
  'fleet/control': ['lru-cache', 'node:crypto'],
  history: ['node:crypto', 'node:fs', 'node:os'],
  hook: ['node:crypto', 'node:util', 'undici'],
  'access/acl': ['node:crypto', 'node:fs'],
  'access/client': [],
  'access/token': [
    'jose',
    'lru-cache',
    'node:crypto',
    'node:fs',
    'node:util',
    'node:zlib',
    'undici',
  ],
  'access/auth': ['lru-cache'],
  presence: ['node:crypto'],
  'commands/stats': ['node:crypto', 'node:os', 'node:v8'],
  'commands/command': ['node:buffer', 'node:crypto', 'node:fs'],
  'commands/metrics': ['node:perf_hooks', 'prom-client'],
  'net/transport': [
    'node:crypto',
    'node:fs',
    'node:http',
    'node:net',
    'node:stream',
    'node:tls',
    'ws',
  ],
  'net/api': ['@fastify/ajv-compiler'],
  'net/outbox': ['node:crypto', 'pg'],
  'net/http': [
    '@exodus/bytes',
    '@fastify',
    '@opentelemetry/api',
    'fastify',
    'node:buffer',
    'node:crypto',
    'node:fs',
    'node:http',
    'node:net',
    'node:stream',
    'node:tls',
    'node:url',
    'node:util',
    'node:zlib',
    'ws',
  ],
  'host/assembly': [],
  'host/core.ts': [],
  'host/shutdown.ts': [],
  'host/server.ts': ['fastify'],
  'host/embedding': [
    'fastify',
    'fastify-plugin',
    'node:crypto',
    'node:diagnostics_channel',
    'node:fs',
    'node:http',
    'node:http2',
    'node:https',
    'node:net',
    'node:os',
    'node:path',
    'node:tls',
    'node:worker_threads',
    'ws',
  ],
  'host/cli': [
    'node:child_process',
    'node:cluster',
    'node:crypto',
    'node:fs',
    'node:http',
    'node:https',
    'node:net',
    'node:path',
    'node:perf_hooks',
    'node:tls',
    'node:util',
    'ws',
  ],
  'index.ts': [],
  'edge.ts': [],
  'main.ts': [],
}

const SHARED = ['shared/base', 'shared/token', 'shared/protocol', 'shared/operations']

/** The folders outside the server. Each may import only the folders and packages in its row, types included. */
export const PRODUCTS = {
  'shared/base': {},
  'shared/token': { folders: ['shared/base'] },
  // Only the types of `ai`, which describe an answer.
  'shared/protocol': { folders: ['shared/base', 'shared/token'], packages: ['ai'] },
  'shared/operations': { folders: SHARED },
  'web/client': { folders: SHARED.slice(0, -1) },
  'web/bindings': { folders: [...SHARED, 'web/client'], packages: ['react', 'vue'] },
  'web/ai': {
    folders: [...SHARED, 'web/client', 'web/bindings'],
    packages: ['@ai-sdk/react', 'ai', 'react'],
  },
  // Its test server encodes messages as a backend does.
  'web/testing': { folders: [...SHARED, 'web/client', 'server/backend'] },
  'web/console': {
    folders: [...SHARED, 'web/client'],
    packages: ['@preact/signals', 'preact'],
  },
  // It shows the bindings' sentences for errors.
  'web/playground': { folders: ['web/client', 'web/bindings'] },
}

const escaped = (text) => text.replaceAll(/[.*+?^${}()|[\]\\/]/g, '\\$&')

const anyOf = (names) => names.map(escaped).join('|')

/** A layer as imports write it behind the dots: a folder with its slash, or a file. */
const target = (name) => (name.endsWith('.ts') ? name : `${name}/`)

/** What the server could import that is not its own: the modules of Node.js, and the packages in package.json. */
const PACKAGES = [...builtinModules.map((name) => `node:${name}`), ...Object.keys(dependencies)]

/** A package name stands for what lies below it too: `node:fs` for `node:fs/promises`, `@fastify` for its packages. */
const isBelow = (name, above) => name === above || name.startsWith(`${above}/`)

const packagesBut = (allowed) => {
  const others = PACKAGES.filter((name) => !allowed.some((one) => isBelow(name, one)))
  return `^(${anyOf(others)}|${anyOf(others.filter((name) => name.startsWith('node:')).map((name) => name.slice(5)))})$`
}

/** The overrides for one layer: one for each depth, since an import is written relative to its file. */
function rulesFor([name, packages], at, layers) {
  const isFile = name.endsWith('.ts')
  return Array.from({ length: isFile ? 1 : DEEPEST }, (_, depth) => {
    const from = isFile ? posix.dirname(`server/${name}`) : `server/${name}/${'*/'.repeat(depth)}`
    const pathOf = (other) => target(posix.relative(from, other)).replace(/^(?!\.\.)/, './')
    return {
      files: [isFile ? `server/${name}` : `${from}*.ts`],
      rules: restricted(
        { regex: `^(${anyOf(['web', 'test', 'bench', 'scripts'].map(pathOf))})`, message: WHO },
        { regex: packagesBut(packages), message: `no such package here; ${WHO}` },
        ...(name === 'fleet/broker'
          ? []
          : [{ regex: '/broker/redis/', message: `use upstream/ or broker/broker.ts; ${WHO}` }]),
        ...layers.slice(at + 1).map(([other]) => ({
          regex: `^${escaped(pathOf(`server/${other}`))}`,
          message: `${other} is a higher layer; ${WHO}`,
        })),
      ),
    }
  })
}

/** The overrides for one row of `PRODUCTS`, again one for each depth. */
function productRules([name, { folders = [], packages = [] }]) {
  const others = [
    ...Object.keys(PRODUCTS),
    ...Object.keys(LAYERS).map((layer) => `server/${layer}`),
    'web/examples',
    'bench',
    'scripts',
    'test',
  ].filter((other) => other !== name && !folders.includes(other))
  return Array.from({ length: DEEPEST }, (_, depth) => {
    const from = `${name}/${'*/'.repeat(depth)}`
    const paths = others.map((other) => target(posix.relative(from, other)))
    return {
      files: [`${from}*.{ts,tsx}`],
      rules: restricted(
        { regex: `^(${anyOf(paths)})`, message: `${name} may not import that folder; ${WHO}` },
        {
          group: ['**', '!./**', '!../**', ...packages.flatMap((one) => [`!${one}`, `!${one}/**`])],
          message: `no such package in ${name}; ${WHO}`,
        },
      ),
    }
  })
}

const restricted = (...patterns) => ({ 'no-restricted-imports': ['error', { patterns }] })

const CLOCK = 'time comes from clock.ts, in the client library from environment.ts'
const TIMERS = ['setTimeout', 'setInterval', 'setImmediate']
const CLEARERS = ['clearTimeout', 'clearInterval', 'clearImmediate']

export default {
  plugins: ['typescript', 'unicorn', 'import', 'promise', 'vitest'],
  categories: { correctness: 'error', suspicious: 'error' },
  ignorePatterns: ['dist', 'coverage', 'test/compatibility/releases'],
  rules: {
    'typescript/no-floating-promises': 'error',
    'typescript/no-misused-promises': 'error',
    'typescript/switch-exhaustiveness-check': [
      'error',
      { considerDefaultExhaustiveForUnions: true },
    ],
    'typescript/consistent-type-imports': 'error',
    'typescript/no-explicit-any': 'error',
    'import/no-cycle': ['error', { ignoreTypes: false }],
    // Next.js takes global styles from imports. A comment in the example would show in its guide.
    'import/no-unassigned-import': ['error', { allow: ['reflect-metadata', '../demo/style.css'] }],
    'typescript/consistent-return': 'off',
    'typescript/no-unsafe-type-assertion': 'off',
    // These two reject the same assertions, and `never` as the type of a parameter that takes anything.
    'typescript/no-unsafe-class-instance-assignment': 'off',
    'typescript/no-unsafe-never': 'off',
    'unicorn/consistent-function-scoping': 'off',
    'unicorn/no-array-sort': 'off',
    'unicorn/no-array-reverse': 'off',
    'unicorn/no-useless-spread': 'off',
    'promise/always-return': 'off',
    'vitest/no-standalone-expect': 'off',
    'vitest/no-conditional-expect': 'off',
    'vitest/valid-title': 'off',
    'vitest/valid-expect': 'off',
    'no-underscore-dangle': 'off',
    'no-control-regex': 'off',
    'import/no-default-export': 'off',
    'import/no-named-as-default': 'off',
    'import/no-named-as-default-member': 'off',
    'vitest/expect-expect': [
      'error',
      {
        assertFunctionNames: [
          'expect',
          'eventually',
          'expect*',
          'fc.assert',
          'assert*',
          'accepted',
          'check',
          'see',
          'play*',
          '**.takeExactly',
          '**.takeUntil',
          '**.waitFor',
          'take*',
          '**.assert*',
          '**.takeAccepted',
        ],
      },
    ],
  },
  overrides: [
    ...Object.entries(LAYERS).flatMap(rulesFor),
    {
      files: ['test/**', 'bench/**'],
      rules: { 'import/no-cycle': ['error', { ignoreTypes: true }] },
    },
    ...Object.entries(PRODUCTS).flatMap(productRules),
    {
      // `respcast/stream` exports both sides of a stream.
      files: ['web/ai/stream/index.ts'],
      rules: { 'no-restricted-imports': 'off' },
    },
    {
      files: ['web/examples/**'],
      rules: restricted({ regex: '\\.\\./(server|playground|test)/|^node:', message: WHO }),
    },
    {
      files: [
        'web/*/vite.config.ts',
        'web/examples/*/{server,model}.js',
        'web/examples/{board,orders}/*.ts',
        'web/examples/common/*.js',
        'web/examples/next/demo/*.js',
      ],
      rules: restricted({ regex: '\\.\\./(server|test)/', message: WHO }),
    },
    {
      files: ['server/**', 'shared/**', 'web/client/**'],
      rules: {
        'no-restricted-globals': [
          'error',
          ...[...TIMERS, ...CLEARERS, 'performance'].map((name) => ({ name, message: CLOCK })),
        ],
        'no-restricted-properties': [
          'error',
          { object: 'Date', property: 'now', message: CLOCK },
          { object: 'process', property: 'hrtime', message: CLOCK },
          ...[...TIMERS, 'performance'].map((property) => ({
            object: 'globalThis',
            property,
            message: CLOCK,
          })),
        ],
      },
    },
    {
      files: [
        'server/foundation/base/clock.ts',
        'shared/base/clock.ts',
        'web/client/browser-environment.ts',
      ],
      rules: { 'no-restricted-globals': 'off', 'no-restricted-properties': 'off' },
    },
  ],
}
