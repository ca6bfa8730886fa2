import { expect, test } from 'vitest'
import { PEER_LINES } from '../../../../server/foundation/base/log.ts'
import { splitWords } from '../../../../shared/base/words.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

/** Runs a command as a page whose token grants `org:*`. */
function denied(line: string, ceiling: string, directives = {}) {
  const { log, lines } = recordedLog()
  const core = new TestCore({ 'jwt-ceiling': 'browsers', ...directives }, log)
  core.setUser('browsers', `on resetchannels &room:* ${ceiling}`)
  const token = tokenFor({ channels: ['org:*'], presence: ['org:*'] })
  const page = core.connect({ transport: 'websocket', protocol: 3, token })
  page.read()
  const reply = page.send(...(splitWords(line) ?? []))
  expect(reply).toMatch(/^-NOPERM [^\r]*(a channel|' command)\r\n$/)
  return lines.filter(({ msg }) => msg === PEER_LINES.ceilingDenied.text)
}

test.each([
  ['SUBSCRIBE org:1', '+@all', 'org:1', '&org:1'],
  ['SUBSCRIBE org:1 other', '+@all', 'org:1', '&org:1'],
  ['SUBSCRIBE "org:* +@all"', '+@all', 'org:* +@all', String.raw`&org:\*?+@all`],
  ['PSUBSCRIBE org:*', '+@all', 'org:*', '&org:*'],
  ['XSUBSCRIBE STREAMS org:1 $', '+@all', 'org:1', '&org:1'],
  ['XPUBLISH id org:1 x', '+@all', 'org:1', '&org:1'],
  ['PRESENCE WATCH org:1', '+@all', 'org:1', '&org:1'],
  ['PUBLISH org:1 x', '+@all -publish &org:*', 'org:1', '+publish'],
])('%s under the ceiling %s logs the channel and the fix', (line, ceiling, channel, rules) => {
  const fix = `To allow it, run as an administrator: ACL SETUSER browsers ${rules}`
  expect(denied(line, ceiling)).toMatchObject([
    { level: 'warn', user: 'jwt:42', ceiling: 'browsers', channel, fix },
  ])
})

test.each([
  ['SUBSCRIBE other', '+@all'],
  ['SUBSCRIBE room:7', '+@all'],
  ['XSUBSCRIBE STREAMS org:1 $', '+@all -@stream &org:*'],
])('%s under the ceiling %s logs no warning', (line, ceiling) => {
  expect(denied(line, ceiling)).toEqual([])
})

test('hide-user-data-from-log leaves only the ceiling', () => {
  expect(denied('SUBSCRIBE org:1', '+@all', { 'hide-user-data-from-log': 'yes' })).toMatchObject([
    { ceiling: 'browsers', user: '(hidden)', channel: '(hidden)', fix: '(hidden)' },
  ])
})
