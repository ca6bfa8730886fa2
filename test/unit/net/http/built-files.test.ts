import { expect, test } from 'vitest'
import { builtFolder } from '../../../../server/net/http/built-files.ts'

test('a folder that was not built is not served', () => {
  expect(builtFolder('no-such-page')).toBeUndefined()
  // Sources lie there, and are nothing to be served.
  expect(builtFolder('../web')).toBeUndefined()
})
