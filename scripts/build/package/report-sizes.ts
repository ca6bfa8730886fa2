import { gzipSync } from 'node:zlib'
import type { Plugin } from 'vite'

/** Prints the size of each script. */
export function reportSizes(): Plugin {
  return {
    name: 'report-sizes',
    writeBundle(_options, bundle) {
      for (const output of Object.values(bundle)) {
        if (output.type !== 'chunk') continue
        const { code, fileName } = output
        const gzipBytes = gzipSync(code, { level: 9 }).length
        console.log(`${fileName}: ${Buffer.byteLength(code)} bytes, ${gzipBytes} with gzip`)
      }
    },
  }
}
