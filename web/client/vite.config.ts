import { build, defineConfig } from 'vite'
import type { Plugin, UserConfig } from 'vite'
import { checks } from '../../scripts/build/checks.mjs'
import { reportSizes } from '../../scripts/build/package/report-sizes.ts'

/** The parts that are loaded on demand, as they are imported. */
const PARTS = ['./tabs.ts', './fallback.ts', './debug.ts']

/** Keeps the parts that are loaded on demand files of their own, beside the library. */
function separateParts(): Plugin {
  return {
    name: 'separate-parts',
    enforce: 'pre',
    resolveId: (id) =>
      PARTS.includes(id) ? { id: id.replace('.ts', '.js'), external: true } : undefined,
  }
}

/** Leaves those parts out, for a file that has no option to load them. */
function withoutParts(): Plugin {
  return {
    name: 'without-parts',
    enforce: 'pre',
    resolveId: (id) => (PARTS.includes(id) ? '\0part' : undefined),
    load: (id) => (id === '\0part' ? 'export {}' : undefined),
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
  emptyOutDir: false,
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
            lib: { entry: `${folder}/${name}.ts`, formats: ['es'], fileName: () => `${name}.js` },
            rolldownOptions: { checks, output: { minify } },
          },
        })
      }
    },
  }
}

// The minifier inlines constants only while they are `const`.
const minified = { minify: true, comments: false, topLevelVar: false }

/** Builds `client.global.js`, for a plain script (`Respcast.connect`). */
function alsoBuildGlobal(): Plugin {
  return {
    name: 'also-build-global',
    async closeBundle() {
      await build({
        ...shared,
        configFile: false,
        plugins: [reportSizes(), separateParts()],
        build: {
          ...output,
          lib: {
            entry: 'index.ts',
            name: 'Respcast',
            formats: ['iife'],
            fileName: () => 'client.global.js',
          },
          rolldownOptions: { checks, output: minified },
        },
      })
    },
  }
}

/**
 * Builds `element.js` as one file with the client in it, because asset pipelines rename files. It has no source map, because
 * Django's `collectstatic` fails if a named one is missing.
 */
function alsoBuildElement(): Plugin {
  return {
    name: 'also-build-element',
    // It has no exports, but TypeScript rejects `import()` of a module without declarations.
    generateBundle() {
      this.emitFile({ type: 'asset', fileName: 'client/element.d.ts', source: 'export {}\n' })
    },
    async closeBundle() {
      await build({
        ...shared,
        configFile: false,
        plugins: [reportSizes(), withoutParts()],
        build: {
          ...output,
          sourcemap: false,
          lib: {
            entry: '../bindings/element/index.ts',
            formats: ['es'],
            fileName: () => 'element.js',
          },
          rolldownOptions: {
            checks,
            // The manifest's `sideEffects` describes dist/, and would declare all sources free of them.
            treeshake: { moduleSideEffects: (id) => id.endsWith('/element/index.ts') },
            output: { ...minified, codeSplitting: false },
          },
        },
      })
    },
  }
}

/**
 * The client library, and the stores of the bindings. They are built together, so that a page has one copy of each module that both
 * use: a second copy of a class fails `instanceof`.
 */
export default defineConfig({
  ...shared,
  plugins: [
    reportSizes(),
    separateParts(),
    alsoBuildGlobal(),
    alsoBuildElement(),
    alsoBuildParts(),
  ],
  build: {
    ...output,
    outDir: '../../dist',
    lib: {
      entry: { client: 'index.ts', store: '../bindings/store/index.ts' },
      formats: ['es'],
      fileName: (_format, name) => `${name}/${name}.js`,
    },
    rolldownOptions: {
      checks,
      // `client.js` stays one file, and exports the shared code under generated names. A chunk would cost an unbundled page a round trip.
      preserveEntrySignatures: 'allow-extension',
      makeAbsoluteExternalsRelative: false,
      output: minified,
    },
  },
})
