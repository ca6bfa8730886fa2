/**
 * Bundles pages that only subscribe with Vite, beside socket.io-client. Reports the gzipped size of what they load at first
 * and on demand, and their contents. React itself is not counted. Then reports the size of the element's script and of both tarballs.
 *
 * `npm run measure -- size [--files --against DIR]`. `--files` lists source files instead of parts. `--against` adds the build in
 * another directory.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import {
  bundlePage,
  gzippedBytes,
  SUBSCRIBING_PAGES,
} from '../../test/support/client/bundled-page.ts'
import type { BundledPage } from '../../test/support/client/bundled-page.ts'
import { ROOT } from '../../test/support/process.ts'
import { markdownTable } from '../table.ts'

const SOCKET_IO_PAGE = `
  import { io } from 'socket.io-client'
  io().on('news', console.log)`

/** A source file belongs to the first part that matches. */
const PARTS = Object.entries({
  'Tokens and authorize': /token|access|follow-channels|published-names/,
  'Connection and reconnects': /connection\/|browser-environment|close-codes|backoff/,
  'History and resuming': /subscription\/(cursor|feed|follow|history|past)|position|outages/,
  'Events, lists and latest':
    /named|subscription\/(list|loads)|subscription-group|latest|unawaited/,
  'Payload checks': /\/json\.ts|second-run/,
  Subscriptions: /subscription\/|registry\//,
  RESP: /\/resp\//,
  Presence: /client\/presence\//,
  Publishing: /publishing\//,
  'Stores and hooks': /\/(store|react)\//,
  'Methods, options and errors': /^(web|shared)\//,
})

const { values } = parseArgs({
  options: { files: { type: 'boolean' }, against: { type: 'string' } },
})

function partOf(source: string): string {
  const [, file = ''] = /.*\/((?:web|shared)\/.*\.ts)$/.exec(source) ?? []
  const [part = 'Other'] = PARTS.find(([, pattern]) => pattern.test(file)) ?? []
  return values.files && file ? file : part
}

/** Returns the gzipped bytes that the page would lose without each part. Parts share text, so their sum is below the total. */
function contentsOf({ first }: BundledPage): Map<string, number> {
  const sizes = new Map<string, number>()
  for (const chunk of first) {
    const map = new SourceMap(JSON.parse(String(chunk.map)))
    const characters = chunk.code.split(/(?<=\n)/).flatMap((text, line) =>
      text.split('').map((character, column) => {
        const entry = map.findEntry(line, column)
        return { character, part: partOf('originalSource' in entry ? entry.originalSource : '') }
      }),
    )
    for (const name of new Set(characters.map(({ part }) => part))) {
      const code = characters
        .map(({ part, character }) => (part === name ? '' : character))
        .join('')
      sizes.set(name, (sizes.get(name) ?? 0) + gzippedBytes([chunk]) - gzippedBytes([{ code }]))
    }
  }
  return sizes
}

function sizesOf(page: BundledPage): Map<string, number> {
  return new Map([
    ['**Loaded at first**', gzippedBytes(page.first)],
    ...[...contentsOf(page)].toSorted(([, a], [, b]) => b - a),
    ...[...page.onDemand].map(
      ([file, code]) =>
        [
          `On demand: ${file.replaceAll(/^assets\/|-.{8}\.js$/g, '')}`,
          gzippedBytes([{ code }]),
        ] as const,
    ),
  ])
}

const columns = new Map<string, Map<string, number>>()
for (const [name, source] of Object.entries(SUBSCRIBING_PAGES).toReversed()) {
  columns.set(name, sizesOf(await bundlePage(source)))
  if (values.against)
    columns.set(`${name}, other build`, sizesOf(await bundlePage(source, resolve(values.against))))
}
columns.set('Socket.IO', sizesOf(await bundlePage(SOCKET_IO_PAGE)))

const all = [...columns.values()]
const rows = [...new Set(all.flatMap((sizes) => [...sizes.keys()]))].map((row) => [
  row,
  ...all.map((sizes) => sizes.get(row)?.toLocaleString('en-US') ?? '-'),
])
console.log(markdownTable(['Gzipped bytes', ...columns.keys()], rows))

const element = readFileSync(join(ROOT, 'dist/client/element.js'), 'utf8')
console.log(`\nelement.js: ${gzippedBytes([{ code: element }])} gzipped bytes`)
for (const folder of ['.', './dist/package']) {
  const args = ['pack', folder, '--dry-run', '--json', '--ignore-scripts']
  const [{ name, entryCount, size, unpackedSize }] = JSON.parse(
    execFileSync('npm', args, { cwd: ROOT, encoding: 'utf8' }),
  )
  console.log(`${name}: ${entryCount} files, ${size} bytes packed, ${unpackedSize} unpacked`)
}
