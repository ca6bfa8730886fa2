import { defineConfig } from 'vite'
import type { EnvironmentOptions } from 'vite'
import { reportSizes } from './report-sizes.ts'

/** Not bundled into `ai`, so that both entry points have the same `StreamError`. */
const STREAM = '../stream/index.ts'

/** Not bundled into the providers, so that a page loads one client, with one set of error classes. */
const CLIENT = '../client/index.ts'

/** Shared by the three bindings. */
const STORE = '../store/index.ts'

/** Builds `web/<name>/index.ts` into `dist/<name>/<name>.js`, which contains neither a framework nor the client. */
function library(name: string, { banner = '', minify = true } = {}): EnvironmentOptions {
  return {
    consumer: 'client',
    build: {
      target: 'es2022',
      outDir: `../../dist/${name}`,
      emptyOutDir: true,
      sourcemap: true,
      minify,
      lib: { entry: `../${name}/index.ts`, formats: ['es'], fileName: () => `${name}.js` },
      rolldownOptions: {
        external: ['react', 'vue', STREAM, CLIENT, STORE],
        makeAbsoluteExternalsRelative: false,
        output: {
          banner,
          paths: {
            [STREAM]: '../stream/stream.js',
            [CLIENT]: '../client/client.js',
            [STORE]: '../store/store.js',
          },
        },
      },
    },
  }
}

const environments = {
  store: library('store'),
  // The directive lets server components import the hooks.
  react: library('react', { banner: `'use client';` }),
  vue: library('vue'),
  svelte: library('svelte'),
  stream: library('stream'),
  ai: library('ai'),
  testing: library('testing', { minify: false }),
}

/** The bindings for React, Vue and Svelte, the streams, and the test server. */
export default defineConfig({
  root: import.meta.dirname,
  plugins: [reportSizes()],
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
