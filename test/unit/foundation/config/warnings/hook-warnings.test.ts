import { expect, test } from 'vitest'
import { valueWarnings } from '../../../../../server/foundation/config/warnings/value-warnings.ts'
import { configOfFile } from '../support.ts'

const URL = 'https://app.example/canary?key=canary'

test.each([
  [
    `publish-hook * ${URL}\npublish-hook room:* ${URL}`,
    'publish-hook',
    "'publish-hook room:* ...' (respcast.conf:2) never applies: all its channels are matched earlier by 'publish-hook * ...' (respcast.conf:1).",
  ],
  [`publish-hook room:*,user:* ${URL}`, 'publish-hook', 'a separator'],
  [`publish-hook room:{id} ${URL}`, 'publish-hook', "only the channel named 'room:{id}'"],
  [`publish-hook room:* ${URL};`, 'publish-hook', 'ends with a comma or semicolon'],
  [`publish-hook room:* ${URL}\${KEY}`, 'publish-hook', 'variable that was not expanded'],
  [
    `publish-hook a ${URL}\npublish-hook b http://app.example/?canary`,
    'publish-hook',
    "'publish-hook b ...' (respcast.conf:2) sends messages unencrypted",
  ],
  ['publish-hook-secret whsec_canary', 'publish-hook-secret', 'no publish-hook line'],
  ['publish-hook-secret-file secret', 'publish-hook-secret-file', 'no publish-hook line'],
  [`publish-hook a ${URL}\npublish-hook-secret \${canary}`, 'publish-hook-secret', 'not expanded'],
  [
    `publish-hook a ${URL}\npublish-hook-secret-file yes`,
    'publish-hook-secret-file',
    'not a switch',
  ],
])('%j gets a warning without its URL or secret', (text, directive, mistake) => {
  const warnings = valueWarnings(configOfFile(text))
  expect(warnings).toEqual([{ directive, text: expect.stringContaining(mistake) }])
  expect(warnings[0]?.text).not.toContain('canary')
})

test.each([
  `publish-hook room:1 ${URL}\npublish-hook room:* ${URL}\npublish-hook-secret-file secret`,
  'publish-hook a http://127.0.0.1:3000/\npublish-hook b http://localhost/\npublish-hook c http://[::1]/',
])('%j gets no warning', (text) => {
  expect(valueWarnings(configOfFile(text))).toEqual([])
})
