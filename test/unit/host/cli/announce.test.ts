import { expect, test } from 'vitest'
import { announce } from '../../../../server/host/cli/announce.ts'
import { SECRET } from '../../../support/token/tokens.ts'

test.each([
  [{ http: 1, admin: 2 }, ['1', '1', '2']],
  [{ http: 1 }, ['1', '1']],
  [{ admin: 2 }, ['2']],
])('the development banner links only to open listeners: %o', async (ports, expected) => {
  const configuration = { config: { text: () => '' }, dev: { secret: SECRET, adminPassword: 'a' } }
  let banner = ''
  await announce(configuration, { print: (text) => (banner = text) }, { resp: [], ...ports })
  expect(banner.match(/(?<=http:\/\/127\.0\.0\.1:)\w+/g)).toEqual(expected)
})
