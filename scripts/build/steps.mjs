// @ts-check
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { sourcesOf } from './sources.mjs'

/** The root of the repository. */
export const ROOT = join(import.meta.dirname, '../..')

/**
 * Returns the script behind a package's command. Its shim in `node_modules/.bin` needs a shell on Windows.
 *
 * @param {string} name The package.
 * @param {string} command
 */
function binOf(name, command) {
  const manifest = createRequire(import.meta.url).resolve(`${name}/package.json`)
  return join(dirname(manifest), JSON.parse(readFileSync(manifest, 'utf8')).bin[command])
}

/** @param {string} project */
const tsc = (project) => [binOf('typescript', 'tsc'), '-p', project]

/** @param {string} folder */
const vite = (folder) => [
  binOf('vite', 'vite'),
  'build',
  `--config=${folder}/vite.config.ts`,
  '--logLevel=warn',
]

const PRUNE = 'scripts/build/prune-declarations.mjs'

/** @param {string[]} folders */
const prune = (...folders) => [PRUNE, ...folders]

/**
 * Returns the inputs of a step: its own folders and scripts, and all that they import.
 *
 * @param {string[]} paths
 */
const sources = (...paths) =>
  sourcesOf(ROOT, ['package-lock.json', 'scripts/build/steps.mjs', ...paths])

/** The source folder of each entry point that is built into `dist/<name>/<name>.js` after the client library. */
export const LIBRARIES = {
  react: 'web/bindings/react',
  vue: 'web/bindings/vue',
  svelte: 'web/bindings/svelte',
  stream: 'web/ai/stream',
  ai: 'web/ai',
  'ai-react': 'web/ai/react',
  answers: 'server/backend/answers',
  testing: 'web/testing',
}

/** The pages of the manual that `respcast-client` contains. */
export const CLIENT_PAGES = ['guides/client', 'guides/frameworks', 'reference/client'].map(
  (name) => `docs/${name}.md`,
)

/**
 * The whole build.
 *
 * @type {readonly import('./run-steps.mjs').Step[]}
 */
export const STEPS = [
  {
    name: 'server',
    // tsc compiles both folders whole.
    inputs: [
      'server',
      'shared',
      'tsconfig.build.json',
      ...sources(PRUNE, 'scripts/build/bundle-server.mjs'),
    ],
    outputs: ['dist/server', 'dist/shared'],
    commands: [
      tsc('tsconfig.build.json'),
      prune('dist/server', 'dist/shared'),
      ['scripts/build/bundle-server.mjs'],
    ],
  },
  {
    name: 'man',
    after: ['server'],
    inputs: sources('scripts/build/man.mjs'),
    outputs: ['dist/man'],
    commands: [['scripts/build/man.mjs']],
  },
  {
    name: 'client',
    inputs: sources('web/client', 'web/bindings/store', 'web/bindings/element', PRUNE),
    outputs: ['dist/client', 'dist/store'],
    commands: [vite('web/client'), tsc('web/client/tsconfig.json'), prune('dist/client')],
  },
  {
    name: 'bindings',
    // Their types are in the client's output folder.
    after: ['client'],
    inputs: sources('scripts/build/package/vite.config.ts', ...Object.values(LIBRARIES)),
    outputs: [
      ...Object.keys(LIBRARIES).map((name) => `dist/${name}`),
      ...['web/bindings', 'web/ai', 'web/testing', 'server'].map(
        (folder) => `dist/client/types/${folder}`,
      ),
    ],
    commands: [
      vite('scripts/build/package'),
      tsc('scripts/build/package/tsconfig.json'),
      prune('dist/client'),
    ],
  },
  {
    name: 'page',
    inputs: sources('web/playground'),
    outputs: ['dist/page'],
    commands: [vite('web/playground')],
  },
  {
    name: 'console',
    inputs: sources('web/console'),
    outputs: ['dist/console'],
    commands: [vite('web/console')],
  },
  {
    name: 'commonjs',
    after: ['server', 'bindings'],
    inputs: sources('scripts/build/commonjs.mjs'),
    outputs: ['dist/cjs'],
    commands: [['scripts/build/commonjs.mjs']],
  },
  {
    name: 'package',
    after: ['commonjs'],
    inputs: sources(
      'scripts/build/client-package.mjs',
      'scripts/build/package/README.md',
      'LICENSE',
      ...CLIENT_PAGES,
    ),
    outputs: ['dist/package'],
    commands: [['scripts/build/client-package.mjs']],
  },
]
