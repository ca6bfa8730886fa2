import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { defineConfig, type Plugin } from 'vite'
import { checks } from '../../scripts/build/checks.mjs'

/** A smaller asset fits one packet as it is. */
const MIN_BYTES = 1_024

/** Writes each file with Brotli and gzip too, so that the server compresses nothing. */
const precompress: Plugin = {
  name: 'precompress',
  writeBundle({ dir = '' }, bundle) {
    for (const name of Object.keys(bundle)) {
      const path = join(dir, name)
      const content = readFileSync(path)
      if (name.startsWith('assets/') && content.length < MIN_BYTES) continue
      writeFileSync(`${path}.br`, brotliCompressSync(content))
      writeFileSync(`${path}.gz`, gzipSync(content, { level: 9 }))
    }
  },
}

/**
 * The operator's console, which the administrators' listener shows at `/`. Everything is a file of its own: the page's policy
 * is `default-src 'self'`, which forbids inline scripts, inline styles and `data:` addresses.
 */
export default defineConfig({
  root: import.meta.dirname,
  base: './',
  plugins: [precompress],
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  build: {
    target: 'es2022',
    outDir: '../../dist/console',
    emptyOutDir: true,
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    // The first view is one script, and so is what the other views share: each further request costs a slow link a round trip.
    rolldownOptions: {
      checks,
      output: {
        codeSplitting: {
          groups: [
            { name: 'first', tags: ['$initial'] },
            { name: 'shared', minShareCount: 2 },
          ],
        },
      },
    },
  },
})
