import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { ERROR_CODES } from '../../../server/foundation/base/errors.ts'
import { CLOSE_CODES } from '../../../shared/protocol/close-codes.ts'
import { ROOT } from '../../support/process.ts'

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

/** Codes that a source file names in quotes: types leave nothing else behind. */
function codesOf(path: string): string[] {
  return [...read(path).matchAll(/'(ERR_[A-Z_]+)'/g)].map(([, code = '']) => code)
}

/** The code in the first column of each row of the tables. */
function rowsOf(page: string): string[] {
  return [...page.matchAll(/^\| `(ERR_[A-Z_]+)` \|/gm)].map(([, code = '']) => code)
}

describe('docs/reference/errors.md', () => {
  const page = read('docs/reference/errors.md')

  test('has one row for each code that the server, the reader and the browser client throw, and no other', () => {
    const codes = [
      ...Object.keys(ERROR_CODES),
      ...codesOf('shared/protocol/resp/error.ts'),
      ...codesOf('web/client/errors.ts'),
    ]
    expect(rowsOf(page).toSorted()).toEqual([...new Set(codes)].toSorted())
  })

  test('names no code outside of its tables that is not in them', () => {
    const named = [...page.matchAll(/ERR_[A-Z_]+/g)].map(([code]) => code)
    expect([...new Set(named)].toSorted()).toEqual(rowsOf(page).toSorted())
  })
})

test('docs/reference/protocol.md has one row for each close code and name, with what a browser does then', () => {
  const rows = [
    ...read('docs/reference/protocol.md').matchAll(
      /^\| (4\d\d\d) \| `([a-z-]+)` \| [^|]+ \| ([a-z ]+?)(?:,| \|)/gm,
    ),
  ]
  const does = { stop: 'stops', 'new-token': 'gets a new token', reconnect: 'connects' }
  expect(rows.map(([, code, name, action]) => `${code} ${name}: ${action}`)).toEqual(
    CLOSE_CODES.map(
      ({ code, name, action }) =>
        `${code} ${name}: ${name === 'permissions-changed' ? 'connects with the same token' : does[action]}`,
    ),
  )
})

describe('docs/reference/versioning.md', () => {
  const page = read('docs/reference/versioning.md')
  const manifest = JSON.parse(read('package.json')) as {
    exports: Record<string, string | object>
    engines: { node: string }
  }

  test('promises something of each export of the package', () => {
    const entries = Object.entries(manifest.exports).flatMap(([path, conditions]) =>
      typeof conditions === 'string' ? [] : [path.replace('.', 'respcast')],
    )
    expect(entries.length).toBeGreaterThan(3)
    expect(entries.filter((name) => !page.includes(`\`${name}\``))).toEqual([])
  })

  test('the manual names the version of Node.js that the package asks for, and that the image has', () => {
    const least = manifest.engines.node.replace('>=', '')
    const shipped = read('deploy/Dockerfile').match(/(?<=^FROM node:)\d+/gm)
    const row = /^\|.*Node\.js.*\| Tested/m.exec(read('docs/start/install.md'))?.[0]
    expect(row?.match(/\d+(\.\d+)*/g)).toEqual(expect.arrayContaining([least, ...shipped]))
  })
})

test.each([
  ['docs/internals/testing.md', '# Testing'],
  ['test/README.md', '## Known failure modes'],
])('%s names tests that exist under "%s"', (page, heading) => {
  const [, text = ''] = read(page).split(`${heading}\n`)
  const folders = 'unit|property|e2e|integration|fleet|conformance|browser|release'
  const named = [...text.matchAll(new RegExp(`\`((?:${folders})/[\\w/-]+)\``, 'g'))]
  expect(named.length).toBeGreaterThan(0)
  const missing = named
    .map(([, name = '']) => join(ROOT, 'test', name))
    .filter((path) => !existsSync(`${path}.test.ts`) && !existsSync(path))
  expect(missing).toEqual([])
})

describe('Mitigations', () => {
  const row = /^\| R(\d\d) \|(.*)\|$/gm
  const ids = [...read('docs/internals/threat-model.md').matchAll(row)].map(([, number]) =>
    Number(number),
  )
  const rows = [...read('test/README.md').matchAll(row)]

  test('docs/internals/threat-model.md numbers them without gaps', () => {
    expect(ids).not.toEqual([])
    expect(ids).toEqual(ids.map((_, at) => at + 1))
  })

  test('test/README.md has the same ids', () => {
    expect(rows.map(([, number]) => Number(number))).toEqual(ids)
  })

  test.each(rows.map(([, number = '', tests = '']) => [`R${number}`, tests]))(
    '%s names tests that exist',
    (_row, tests) => {
      const cited = [...tests.matchAll(/`([a-z]+\/[\w/-]+)`(?: "([^"]+)")?/g)]
      expect(cited.length).toBeGreaterThan(0)
      const missing = cited.filter(([, name = '', title]) => {
        const path = [`test/${name}.suite.ts`, `test/${name}.test.ts`].find((each) =>
          existsSync(join(ROOT, each)),
        )
        return path === undefined || (title !== undefined && !read(path).includes(title))
      })
      expect(missing.map(([whole]) => whole)).toEqual([])
    },
  )
})
