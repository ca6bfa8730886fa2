import { expect, test } from 'vitest'
import { addValidators } from '../../../../server/foundation/config/validators.ts'
import { configOfFile } from './support.ts'

function check(text: string): void {
  const config = configOfFile(text)
  addValidators(config)
  config.check()
}

test.each([
  ['presence a b\n', 'expected one channel pattern'],
  ['presence ""\n', 'expected one channel pattern'],
  ['presence a\n'.repeat(33), 'there are 33 presence rules, and the limit is 32'],
  [
    'presence a\nupstream redis://127.0.0.1\nupstream-control no\n',
    'requires upstream-control yes',
  ],
  ['presence-max-list 0\n', 'presence-max-list'],
  ['notify-events joins\n', "unknown class 'joins', expected members, occupancy, sessions or feed"],
  ['notify-events feed\n', 'feed only repeats other classes'],
  ['notify-events sessions occupancy\n', 'notify-events occupancy requires a presence rule'],
])('rejects a bad presence or notify-events directive (%#)', (text, cause) => {
  expect(() => check(text)).toThrow(cause)
})

test.each(['notify-events sessions\n', 'presence *\nnotify-events members occupancy\n'])(
  'accepts %j',
  (text) => expect(() => check(text)).not.toThrow(),
)
