import { defineConfig } from 'vite'
import type { EnvironmentOptions } from 'vite'
import { checks } from '../../scripts/build/checks.mjs'
import { reportSizes } from './report-sizes.ts'

/** Entry points that the others import, so that a page has one client, one React context and one set of error classes. */
const PATHS = Object.fromEntries(
  ['client', 'store', 'stream', 'react', 'ai'].map((name) => [
    `../${name}/index.ts`,
    `../${name}/${name}.js`,
  ]),
)

/** Builds `web/<name>/index.ts` into `dist/<name>/<name>.js`, which contains neither a framework nor the client. */
function library(name: string, { banner = '', minify = true } = {}): EnvironmentOptions {
  return {
    consumer: 'client',
    build: {
      target: 'es2022',
      outDir: `../../dist/${name}`,
      emptyOutDir: true,
      // A readable bundle needs no map, which would be twice its size.
      sourcemap: minify,
      minify,
      lib: { entry: `../${name}/index.ts`, formats: ['es'], fileName: () => `${name}.js` },
      rolldownOptions: {
        checks,
        external: ['react', 'vue', 'ai', '@ai-sdk/react', ...Object.keys(PATHS)],
        makeAbsoluteExternalsRelative: false,
        output: {
          banner,
          paths: PATHS,
        },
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
