import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { checkConfiguration } from '../../../../server/host/cli/check.ts'
import { folderWith } from '../../../support/folder.ts'

const SECRET = `whsec_${'canary00'.repeat(5)}`
const URL = 'http://127.0.0.1:1/hook'

/** All that `--check` reports about a configuration with a hook, a line each. */
async function reported({
  secret = SECRET as string | Buffer,
  line = `room:* ${URL}`,
  mode = 0o600,
}): Promise<string> {
  const folder = folderWith()
  const [file, secretFile] = [join(folder, 'a.conf'), join(folder, 'secret')]
  writeFileSync(file, `port 0\npublish-hook-secret-file '${secretFile}'\npublish-hook ${line}\n`)
  writeFileSync(secretFile, secret)
  for (const path of [file, secretFile]) chmodSync(path, mode)
  const lines: string[] = []
  const note = ({ directive, text }: { directive: string; text: string }): void => {
    lines.push(`${directive}: ${text}`)
  }
  await checkConfiguration([file], note).then(
    ({ openings }) => openings.forEach(note),
    (error: Error) => lines.push(`error: ${error.message}`),
  )
  expect(lines.join()).not.toContain('canary')
  return lines.join('\n')
}

test.each([
  ['a BOM and CRLF', `\ufeff${SECRET}\r\n`],
  ['UTF-16', Buffer.from(`\ufeff${SECRET}\r\n`, 'utf16le')],
  ['blank lines and two secrets', `\n ${SECRET} \n\n${SECRET}=\n`],
])('a secret file with %s is accepted', async (_, secret) => {
  expect(await reported({ secret })).toBe('')
})

test.each([
  [`"${SECRET}"`, 'is enclosed in quotes'],
  [Buffer.from(`\ufeff“${SECRET}”\r\n`, 'utf16le'), 'is enclosed in quotes'],
  [`HOOK_SECRET=${SECRET}`, 'starts with a variable name'],
  [`${SECRET}\u200b`, 'contains an invisible character'],
  [`${SECRET},\n${SECRET}`, 'ends with a comma'],
  [`# current\n${SECRET}`, 'is a comment'],
])('the cause of an invalid secret is named before the error (%#)', async (secret, cause) => {
  expect(await reported({ secret })).toMatch(
    new RegExp(`^publish-hook-secret-file: line 1 of .* ${cause}.*\nerror: .*must be whsec_`),
  )
})

test.each([
  `${URL}?canary`,
  `${URL}?canary room:*`,
  `room:* ${URL}?canary extra`,
  `room:* "${URL}?canary`,
  `room:* ${URL}?canary # comment "`,
  'room:* app.example/?canary',
  'room:* https://user:canary@app.example/',
])('the error for publish-hook %s does not repeat the URL', async (line) => {
  expect(await reported({ line })).toMatch(/^error: .*a\.conf/)
})

test(
  'others may read neither the secret file nor a URL with a query',
  { tags: 'posix' },
  async () => {
    expect(await reported({ mode: 0o644 })).toMatch(/^publish-hook-secret-file: .* can read it.*$/)
    expect(await reported({ mode: 0o644, line: `room:* ${URL}?canary` })).toMatch(
      /^configuration file: .* can read it/,
    )
  },
)
