import { build, defineConfig } from 'vite'
import type { BuildOptions, InlineConfig, LibraryOptions, Plugin, UserConfig } from 'vite'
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

// The minifier inlines constants only while they are `const`.
const minified = { minify: true, comments: false, topLevelVar: false }

/** A file that is built by itself. */
function fileOf(
  entry: string,
  name: string,
  plugins: Plugin[],
  options: BuildOptions,
): InlineConfig {
  const lib: LibraryOptions = { entry, formats: ['es'], fileName: () => name, ...options.lib }
  const rolldownOptions = { checks, ...options.rolldownOptions }
  return {
    ...shared,
    configFile: false,
    plugins: [...plugins, reportSizes()],
    build: { ...output, ...options, lib, rolldownOptions },
  }
}

/** A part that `share: 'tabs'`, `transports` or `debug` loads on demand. The worker is whole: it shares no file with the page. */
function partOf(folder: string, name: string, minify = true): InlineConfig {
  const options = { minify, rolldownOptions: { output: { minify } } }
  return fileOf(`${folder}/${name}.ts`, `${name}.js`, [bareWorkerAddress()], options)
}

const OTHER_FILES = [
  // For a plain script (`Respcast.connect`).
  fileOf('index.ts', 'client.global.js', [separateParts()], {
    lib: { name: 'Respcast', formats: ['iife'] },
    rolldownOptions: { output: minified },
  }),
  // One file with the client in it, because asset pipelines rename files. Django's `collectstatic` fails if a named source map is missing.
  fileOf('../bindings/element/index.ts', 'element.js', [withoutParts()], {
    sourcemap: false,
    rolldownOptions: {
      // The manifest's `sideEffects` describes dist/, and would declare all sources free of them.
      treeshake: { moduleSideEffects: (id) => id.endsWith('/element/index.ts') },
      output: { ...minified, codeSplitting: false },
    },
  }),
  // Bundlers look for `new SharedWorker(new URL("...", import.meta.url), { type: "module" })` with quotes, which a minifier changes.
  partOf('tabs', 'tabs', false),
  partOf('tabs', 'tabs-worker'),
  partOf('fallback', 'fallback'),
  partOf('debug', 'debug'),
]

function alsoBuildOthers(): Plugin {
  return {
    name: 'also-build-others',
    // The element has no exports, but TypeScript rejects `import()` of a module without declarations.
    generateBundle() {
      this.emitFile({ type: 'asset', fileName: 'client/element.d.ts', source: 'export {}\n' })
    },
    async closeBundle() {
      for (const config of OTHER_FILES) await build(config)
    },
  }
}

/**
 * The client library, and the stores of the bindings. They are built together, so that a page has one copy of each module that both
 * use: a second copy of a class fails `instanceof`.
 */
export default defineConfig({
  ...shared,
  plugins: [reportSizes(), separateParts(), alsoBuildOthers()],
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
