import { defineConfig } from 'vite'
import type { EnvironmentOptions } from 'vite'
import { reportSizes } from './report-sizes.ts'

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
      rolldownOptions: { external: ['react', 'vue'], output: { banner } },
    },
  }
}

const environments = {
  // The directive lets server components import the hooks.
  react: library('react', { banner: `'use client';` }),
  vue: library('vue'),
  svelte: library('svelte'),
  testing: library('testing', { minify: false }),
}

/** The bindings for React, Vue and Svelte, and the test server. */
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
