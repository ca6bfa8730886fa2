import { build, defineConfig } from 'vite'
import type { Plugin, UserConfig } from 'vite'
import { checks } from '../../scripts/build/checks.mjs'
import { reportSizes } from '../package/report-sizes.ts'

/** Keeps the parts that are loaded on demand files of their own, beside the library. */
function separateParts(): Plugin {
  return {
    name: 'separate-parts',
    enforce: 'pre',
    resolveId: (id) =>
      ['./tabs.ts', './fallback.ts', './debug.ts'].includes(id)
        ? { id: id.replace('.ts', '.js'), external: true }
        : undefined,
  }
}

const shared: UserConfig = {
  root: import.meta.dirname,
  logLevel: 'warn',
}

const output = {
  target: 'es2022',
  minify: true,
  sourcemap: true,
  modulePreload: false,
  outDir: '../../dist/client',
} as const

const VITE_IGNORE = '/* @vite-ignore */'

/**
 * Takes the comment out that keeps Vite from making the worker here and now: the bundler of the application must find the bare
 * expression. Blanks take its place, so that the source map stays right.
 */
function bareWorkerAddress(): Plugin {
  return {
    name: 'bare-worker-address',
    renderChunk: (code) => ({
      code: code.replaceAll(VITE_IGNORE, ' '.repeat(VITE_IGNORE.length)),
      map: null,
    }),
  }
}

/**
 * Builds the parts that `share: 'tabs'`, `transports` and `debug` load on demand. The worker is whole: it shares no file with the page.
 *
 * `tabs.js` is not minified: bundlers look for `new SharedWorker(new URL("...", import.meta.url), { type: "module" })` with quotes,
 * and a minifier makes other strings of them.
 */
function alsoBuildParts(): Plugin {
  return {
    name: 'also-build-parts',
    async closeBundle() {
      for (const [folder, name, minify] of [
        ['tabs', 'tabs', false],
        ['tabs', 'tabs-worker', true],
        ['fallback', 'fallback', true],
        ['debug', 'debug', true],
      ] as const) {
        await build({
          ...shared,
          configFile: false,
          plugins: [bareWorkerAddress(), reportSizes()],
          build: {
            ...output,
            minify,
            emptyOutDir: false,
            lib: { entry: `${folder}/${name}.ts`, formats: ['es'], fileName: () => `${name}.js` },
            rolldownOptions: { checks, output: { minify } },
          },
        })
      }
    },
  }
}

/** The client library: `client.js` for modules, `client.global.js` for a plain script (`Respcast.connect`). */
export default defineConfig({
  ...shared,
  plugins: [reportSizes(), separateParts(), alsoBuildParts()],
  build: {
    ...output,
    emptyOutDir: true,
    lib: {
      entry: 'index.ts',
      fileName: (format) => (format === 'es' ? 'client.js' : 'client.global.js'),
    },
    // The minifier inlines constants only while they are `const`.
    rolldownOptions: {
      checks,
      output: (['es', 'iife'] as const).map((format) => ({
        format,
        name: 'Respcast',
        minify: true,
        comments: false,
        topLevelVar: false,
      })),
    },
  },
})
