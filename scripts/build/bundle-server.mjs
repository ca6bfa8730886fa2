// @ts-check
// `node scripts/build/bundle-server.mjs`: bundles `server/` of the working directory into `dist/server`. Node.js takes longer to find
// and link hundreds of modules than to compile them. The bundle keeps names and layout, so stack traces need no source map.
import { chmodSync } from 'node:fs'
import { build } from 'vite'
import { checks } from './checks.mjs'

/**
 * A shared chunk is named after its last module. That would mislead for the chunk that most stack frames are in.
 *
 * @param {readonly string[]} modules
 */
const nameOf = (modules) =>
  modules.some((id) => id.endsWith('/server/host/core.ts')) ? 'core' : '[name]'

await build({
  configFile: false,
  publicDir: false,
  logLevel: 'warn',
  ssr: { external: true },
  build: {
    ssr: true,
    // tsconfig.json limits the syntax already. A lower target could replace class fields with helpers.
    target: 'esnext',
    minify: false,
    outDir: 'dist/server',
    // The declarations are there too.
    emptyOutDir: false,
    rolldownOptions: {
      checks,
      external: ['#console'],
      // One build, so that the entry points share their classes.
      input: {
        main: 'server/main.ts',
        embed: 'server/index.ts',
        edge: 'server/edge.ts',
        backend: 'server/backend/index.ts',
      },
      // The manifest's `sideEffects` describes dist/, and would declare all sources free of them.
      treeshake: { moduleSideEffects: () => true },
      output: {
        // As deep as the sources that find files by `import.meta.url`. With the hash, a process never loads a
        // chunk of a version that was installed after it started.
        chunkFileNames: ({ moduleIds }) => `chunks/${nameOf(moduleIds)}-[hash].js`,
        // It is built separately. Every bundler follows a relative path.
        paths: { '#console': '../../console/files.js' },
        minifyInternalExports: false,
        // V8 folds a `const` into optimized code, but not a `var`.
        topLevelVar: false,
        comments: { jsdoc: false },
      },
    },
  },
})

// `npx respcast` in a clone links to this file, and sets its mode only the first time.
chmodSync('dist/server/main.js', 0o755)
