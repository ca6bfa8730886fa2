import { describe, expect, test } from 'vitest'
import { ModelGateway } from '../../../../support/upstream/model-upstream.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'

const ABORTED = 'ERR not published: the upstream rejected another command of the transaction'
const DISCARDED = 'EXECABORT Transaction discarded because of previous errors.'

/** A gateway whose upstream answers `errors` by command, or by channel of a publish. */
function rejecting(errors: Readonly<Record<string, string>>) {
  const { log, lines } = recordedLog()
  const gateway = new ModelGateway({}, undefined, undefined, log).pass(1_000)
  gateway.node.refuse = ([word = '', name = '']) => errors[word] ?? errors[name]
  const logged = (): unknown[] => lines.flatMap(({ reply }) => (reply === undefined ? [] : [reply]))
  return { gateway, logged }
}

describe.each([
  [
    'NOPERM no permissions',
    'ERR the upstream does not allow this gateway to publish to this channel',
  ],
  [
    "CROSSSLOT Keys in request don't hash",
    'ERR not published: the upstream rejected it (CROSSSLOT)',
  ],
  ["ERR unknown command 'PUBLISH'", 'ERR not published: the upstream rejected it (ERR)'],
  ['NOAUTH Authentication required.', 'ERR not published: the upstream rejected it (NOAUTH)'],
])('The permanent error %s', (error, answer) => {
  test('of a publish is an ERR, and is logged', () => {
    const { gateway, logged } = rejecting({ n: error })
    const published = gateway.publish('n', 'm')
    gateway.settle()
    expect([published.is, logged()]).toEqual([answer, [error]])
  })

  test('of one message is an ERR for the whole transaction', () => {
    const { gateway, logged } = rejecting({ n: error, EXEC: DISCARDED })
    const published = gateway.publishAll(['m', '1'], ['n', '2'])
    gateway.settle()
    expect([published.is, logged()]).toEqual([[ABORTED, answer], [error]])
  })

  test.each(['', 'EXECABORT Transaction discarded because of: '])(
    'of EXEC is an ERR for each message, and is logged once: %j',
    (prefix) => {
      const { gateway, logged } = rejecting({ EXEC: prefix + error })
      const published = gateway.publishAll(['m', '1'], ['n', '2'])
      gateway.settle()
      expect([published.is, logged()]).toEqual([[answer, answer], [error]])
    },
  )
})

test.each(['LOADING data', 'BUSY script', 'CLUSTERDOWN down', 'MOVED 1 a:1', 'OOM no memory'])(
  'The temporary error %s is a TRYAGAIN, also in a transaction',
  (error) => {
    const { gateway } = rejecting({ n: error, EXEC: DISCARDED })
    const one = gateway.publish('n', 'm')
    const all = gateway.publishAll(['m', '1'], ['n', '2'])
    gateway.settle()
    const again = 'TRYAGAIN not published'
    expect([one.is, all.is]).toEqual([again, [again, again]])
  },
)

test('The log does not repeat the message that an unknown command quotes', () => {
  const error = "ERR unknown command 'PUBLISH', with args beginning with: 'n' 'private' "
  const { gateway, logged } = rejecting({ n: error })
  gateway.publish('n', 'private')
  gateway.settle()
  expect(logged()).toEqual(["ERR unknown command 'PUBLISH'"])
})

test('A connection that ends during a large publish is logged with the size limits to check', () => {
  const { log, lines } = recordedLog()
  const gateway = new ModelGateway({}, undefined, undefined, log).pass(1_000)
  const published = gateway.publish('n', 'x'.repeat(2_000_000))
  gateway.network.turn.end()
  gateway.node.kill(gateway.node.command)
  expect(published.is).toBe('TRYAGAIN unknown whether published')
  expect(lines.filter(({ msg }) => msg.includes('proto-max-bulk-len'))).toHaveLength(1)
})
