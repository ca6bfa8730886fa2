import { brotliCompressSync, gzipSync } from 'node:zlib'
import { defineConfig, type Plugin } from 'vite'
import { checks } from '../../scripts/build/checks.mjs'

/** Replaces the files with one module for server/net/http/console.ts. They are compressed here, so that the server compresses nothing. */
const asModule: Plugin = {
  name: 'as-module',
  generateBundle: {
    // After Vite has added the page, and finished the scripts.
    order: 'post',
    handler(_options, bundle) {
      const files = Object.entries(bundle).map(([name, file]) => {
        const content = file.type === 'chunk' ? file.code : file.source
        const br = brotliCompressSync(content).toString('base64')
        Reflect.deleteProperty(bundle, name)
        return [name, { br, gzip: gzipSync(content, { level: 9 }).toString('base64') }]
      })
      const source = `export default ${JSON.stringify(Object.fromEntries(files))}\n`
      this.emitFile({ type: 'asset', fileName: 'files.js', source })
    },
  },
}

/**
 * The operator's console, which the administrators' listener shows at `/`. Everything is a file of its own: the page's policy
 * is `default-src 'self'`, which forbids inline scripts, inline styles and `data:` addresses.
 */
export default defineConfig({
  root: import.meta.dirname,
  base: './',
  plugins: [asModule],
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
