import { expect, test } from 'vitest'
import { valueWarnings } from '../../../../../server/foundation/config/warnings/value-warnings.ts'
import { configOfFile } from '../support.ts'

test.each([
  ['sessions feed', '__respcast__:event', ['does not match the feed']],
  ['sessions', '__respcast__:events', ['the feed is off']],
  ['sessions feed', '__respcast__:events', []],
  ['sessions feed', '__respcast__:*', []],
  ['sessions feed', 'room:*', []],
  ['sessions', '__respcast__:*', []],
])('notify-events %s with history %s has the warnings %j', (classes, glob, expected) => {
  const warnings = valueWarnings(configOfFile(`notify-events ${classes}\nhistory ${glob}`))
  expect(warnings.map(({ text }) => text)).toEqual(
    expected.map((text) => expect.stringContaining(text)),
  )
})
