import { dirname, join } from 'node:path'
import { defineConfig } from 'vite'
import type { EnvironmentOptions, Plugin } from 'vite'
import { checks } from '../checks.mjs'
import { LIBRARIES, ROOT } from '../steps.mjs'
import { reportSizes } from './report-sizes.ts'

const FOLDERS = { ...LIBRARIES, client: 'web/client', store: 'web/bindings/store' }

type Name = keyof typeof FOLDERS

const entryOf = (name: Name): string => join(ROOT, FOLDERS[name], 'index.ts')

/** Entry points that the others import, so that a page has one client, one React context and one set of error classes. */
const PATHS = new Map(
  (['client', 'store', 'stream', 'react', 'ai'] as const).map((name) => [
    entryOf(name),
    `../${name}/${name}.js`,
  ]),
)

function separateEntries(): Plugin {
  return {
    name: 'separate-entries',
    enforce: 'pre',
    resolveId(source, importer) {
      const id = importer && PATHS.get(join(dirname(importer), source))
      return id ? { id, external: true } : undefined
    },
  }
}

/** Builds an entry point into `dist/<name>/<name>.js`, which contains neither a framework nor the client. */
function library(name: Name, { banner = '', minify = true } = {}): EnvironmentOptions {
  return {
    consumer: 'client',
    build: {
      target: 'es2022',
      outDir: join(ROOT, 'dist', name),
      emptyOutDir: true,
      // A readable bundle needs no map, which would be twice its size.
      sourcemap: minify,
      minify,
      lib: { entry: entryOf(name), formats: ['es'], fileName: () => `${name}.js` },
      rolldownOptions: {
        checks,
        external: ['react', 'vue', 'ai', '@ai-sdk/react'],
        makeAbsoluteExternalsRelative: false,
        output: { banner },
      },
    },
  }
}

const environments = {
  // The directive lets server components import the hooks.
  react: library('react', { banner: `'use client';` }),
  vue: library('vue'),
  svelte: library('svelte'),
  stream: library('stream'),
  ai: library('ai'),
  aiReact: library('ai-react', { banner: `'use client';` }),
  answers: library('answers', { minify: false }),
  testing: library('testing', { minify: false }),
}

/** The bindings for React, Vue and Svelte, the streams, and the test server. */
export default defineConfig({
  root: import.meta.dirname,
  plugins: [reportSizes(), separateEntries()],
  environments,
  builder: {
    async buildApp(builder) {
      for (const environment of Object.values(builder.environments)) {
        // Vite adds an environment for a page, which has nothing to build here.
        if (environment.name in environments) await builder.build(environment)
      }
    },
  },
})
