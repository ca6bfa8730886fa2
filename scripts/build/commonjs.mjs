// @ts-check
// Converts the built entry points to CommonJS, for loaders that cannot require an ES module, such as Jest. Node.js and bundlers take the
// `module-sync` or `module` condition instead, so that a process has one copy of each class.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { posix } from 'node:path'
import { build } from 'vite'
import { checks } from './checks.mjs'

/** @typedef {{ types: string, default: string }} Targets */

/** @type {(Targets & { require: Targets })[]} */
const entries = Object.values(JSON.parse(readFileSync('package.json', 'utf8')).exports).filter(
  (entry) => entry.require,
)

/** Jest's jsdom environment lacks these globals. */
const GLOBALS = Object.entries({
  TextEncoder: 'util',
  TextDecoder: 'util',
  ReadableStream: 'stream/web',
})
  .map(
    ([name, module]) =>
      `const ${name} = globalThis.${name} ?? process.getBuiltinModule('${module}').${name};`,
  )
  .join('\n')

/** Its `crypto` has no `subtle`, which the backend signs with. */
const CRYPTO = `const crypto = globalThis.crypto?.subtle ? globalThis.crypto : process.getBuiltinModule('crypto').webcrypto;`

/** It needs no second copy, since a test opens no console. */
const CONSOLE = '/console/files.js'

// `respcast-client` has only the second folder.
for (const outDir of ['./dist/cjs', './dist/cjs/web']) {
  const own = entries.filter(({ require }) => posix.dirname(require.default) === outDir)
  await build({
    configFile: false,
    publicDir: false,
    logLevel: 'warn',
    // These have no CommonJS build.
    ssr: { external: true, noExternal: ['@exodus/bytes', 'jose'] },
    build: {
      ssr: true,
      target: 'esnext',
      minify: false,
      outDir,
      rolldownOptions: {
        // `use client` is for bundlers, which take the ES modules.
        checks: { ...checks, moduleLevelDirective: false },
        external: (id) => id.endsWith(CONSOLE),
        input: Object.fromEntries(
          own.map((entry) => [posix.parse(entry.require.default).name, entry.default]),
        ),
        output: {
          format: 'cjs',
          exports: 'named',
          esModule: true,
          strict: true,
          dynamicImportInCjs: false,
          intro: outDir.endsWith('web') ? GLOBALS : `${GLOBALS}\n${CRYPTO}`,
          entryFileNames: '[name].cjs',
          chunkFileNames: 'chunks/[name].cjs',
          paths: (id) => (id.endsWith(CONSOLE) ? `..${CONSOLE}` : id),
          minifyInternalExports: false,
          comments: { jsdoc: false },
        },
      },
    },
  })
}
copyFileSync('node_modules/@exodus/bytes/LICENSE', 'dist/cjs/exodus-bytes.LICENSE')
copyFileSync('node_modules/jose/LICENSE.md', 'dist/cjs/jose.LICENSE')

// A second set of declarations would declare each class and each augmentation twice.
for (const { types, require } of entries) {
  const target = posix.relative(posix.dirname(require.types), types).replace(/\.d\.ts$/, '.js')
  const hasDefault = /^export default /m.test(readFileSync(types, 'utf8'))
  const lines = ['*', ...(hasDefault ? ['{ default }'] : [])].map(
    (names) =>
      `// @ts-ignore -- Only the types of this ES module are used.\nexport ${names} from '${target}'\n`,
  )
  writeFileSync(require.types, lines.join(''))
}
