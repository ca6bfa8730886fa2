import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'vite'
import type { Plugin, Rolldown } from 'vite'
import { ROOT } from '../process.ts'

/** Pages that only subscribe. */
export const SUBSCRIBING_PAGES = {
  plain: `
    import { connect } from 'respcast/client'
    connect('/respcast', { authorize: '/api/token' }).subscribe('news', console.log)`,
  React: `
    import { createElement as h } from 'react'
    import { createRoot } from 'react-dom/client'
    import { RespcastProvider, useChannel } from 'respcast/react'
    const News = () => useChannel('news').value?.data
    createRoot(document.body).render(
      h(RespcastProvider, { url: '/respcast', authorize: '/api/token', user: '42' }, h(News)),
    )`,
}

/** The scripts of a page. Their source maps lead to the sources of the package. */
export interface BundledPage {
  /** The entry point, and then its static imports. */
  readonly first: readonly Rolldown.OutputChunk[]
  /** The code of the other scripts, by file name. */
  readonly onDemand: ReadonlyMap<string, string>
}

/** Vite ignores the source maps of dependencies. */
const readSourceMaps: Plugin = {
  name: 'read-source-maps',
  load: (id) =>
    existsSync(`${id}.map`)
      ? { code: readFileSync(id, 'utf8'), map: readFileSync(`${id}.map`, 'utf8') }
      : undefined,
}

/** Bundles a script with Vite's defaults, leaving out React itself. @param checkout The built checkout that is installed as `respcast`. */
export async function bundlePage(source: string, checkout = ROOT): Promise<BundledPage> {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'respcast-page-')))
  try {
    const packages = {
      respcast: checkout,
      'socket.io-client': join(ROOT, 'node_modules/socket.io-client'),
    }
    mkdirSync(join(root, 'node_modules'))
    for (const [name, folder] of Object.entries(packages))
      symlinkSync(folder, join(root, 'node_modules', name), 'junction')
    const input = join(root, 'page.js')
    writeFileSync(input, source)
    const { output } = (await build({
      root,
      configFile: false,
      logLevel: 'error',
      plugins: [readSourceMaps],
      build: {
        write: false,
        sourcemap: 'hidden',
        rolldownOptions: { input, external: ['react', 'react-dom/client'] },
      },
    })) as Rolldown.RolldownOutput
    const first = new Set([output[0]])
    for (const { imports } of first)
      for (const file of output)
        if (file.type === 'chunk' && imports.includes(file.fileName)) first.add(file)
    const onDemand = new Map(
      output
        .filter(({ fileName }) => fileName.endsWith('.js'))
        .map((file) => [
          file.fileName,
          file.type === 'chunk' ? file.code : Buffer.from(file.source).toString(),
        ]),
    )
    for (const { fileName } of first) onDemand.delete(fileName)
    return { first: [...first], onDemand }
  } finally {
    rmSync(root, { recursive: true })
  }
}

/** Returns the total size of scripts that are gzipped one by one. */
export function gzippedBytes(scripts: readonly { readonly code: string }[]): number {
  return scripts.reduce((sum, { code }) => sum + gzipSync(code, { level: 9 }).length, 0)
}
