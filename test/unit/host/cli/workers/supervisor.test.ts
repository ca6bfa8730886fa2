import { describe, expect, test } from 'vitest'
import { silentLog } from '../../../../../server/foundation/base/log.ts'
import { Backoff } from '../../../../../server/host/cli/workers/backoff.ts'
import type { ToWorker } from '../../../../../server/host/cli/workers/messages.ts'
import { Supervisor, type WorkerEvents } from '../../../../../server/host/cli/workers/supervisor.ts'
import { FakeClock } from '../../../../support/core/fake-clock.ts'
import { nextTurn } from '../../../../support/wire/opened.ts'

interface Fork extends WorkerEvents {
  readonly index: number
  readonly sent: (ToWorker | 'killed')[]
}

/** A supervisor of two fake workers. `ready` and `at` count forks, not workers. */
function supervise(canReopenListeners = true) {
  const clock = new FakeClock()
  const forks: Fork[] = []
  const outcomes: (string | undefined)[] = []
  const supervisor = new Supervisor({
    count: 2,
    clock,
    log: silentLog(),
    canReopenListeners,
    fork: (index, _opensListeners, events) => {
      const sent: Fork['sent'] = []
      forks.push({ ...events, index, sent })
      return {
        pid: 1,
        send: (message) => sent.push(message),
        resume: () => {},
        kill: () => sent.push('killed'),
      }
    },
    onReady: () => outcomes.push('ready'),
    onEnd: (failure) => outcomes.push(failure),
  })
  const at = (fork: number): Fork => forks[fork] as Fork
  const ready = (...numbers: number[]): void => {
    const addresses = { resp: [], http: undefined, admin: undefined }
    for (const fork of numbers) at(fork).onMessage({ type: 'ready', addresses })
  }
  supervisor.start()
  return { supervisor, clock, forks, outcomes, at, ready }
}

test('The backoff doubles up to 30 s, and resets after a stable run', () => {
  const backoff = new Backoff()
  expect(Array.from({ length: 11 }, () => backoff.next(29_999))).toEqual([
    100, 200, 400, 800, 1600, 3200, 6400, 12_800, 25_600, 30_000, 30_000,
  ])
  expect([backoff.next(30_000), backoff.next(0)]).toEqual([100, 200])
})

describe('The supervisor', () => {
  test('starts no other worker if the first fails', () => {
    const { at, clock, forks, outcomes } = supervise()
    at(0).onMessage({ type: 'failed', reason: 'bad file' })
    at(0).onExit('code 1')
    clock.advance(60_000)
    expect(forks).toHaveLength(1)
    expect(outcomes).toEqual(['bad file'])
  })

  test('keeps retrying a failed restart, with growing delays', () => {
    const { at, clock, forks, outcomes, ready } = supervise()
    ready(0, 1)
    at(1).onExit('SIGKILL')
    clock.advance(100)
    at(2).onExit('code 1')
    clock.advance(199)
    expect(forks).toHaveLength(3)
    clock.advance(1)
    ready(3)
    expect(forks.map(({ index }) => index)).toEqual([0, 1, 1, 1])
    expect(outcomes).toEqual(['ready'])
  })

  test('ends on a signal while all workers await their restart', () => {
    const { at, clock, forks, outcomes, ready, supervisor } = supervise()
    ready(0, 1)
    for (const fork of [0, 1]) at(fork).onExit('SIGKILL')
    supervisor.signal('SIGTERM')
    clock.advance(60_000)
    expect(forks).toHaveLength(2)
    expect(outcomes).toEqual(['ready', undefined])
  })

  test('kills a worker that does not respond to a stop, and lets the others drain', () => {
    const { at, clock, outcomes, ready, supervisor } = supervise()
    ready(0, 1)
    supervisor.signal('SIGTERM')
    at(0).onMessage({ type: 'draining', restMs: 35_000 })
    clock.advance(10_000)
    expect(at(1).sent).toContain('killed')
    clock.advance(34_999)
    expect(at(0).sent).not.toContain('killed')
    clock.advance(1)
    expect(at(0).sent).toContain('killed')
    for (const fork of [1, 0]) at(fork).onExit('SIGKILL')
    expect(outcomes).toEqual(['ready', 'worker 1 did not stop in time and was killed'])
  })

  test.each(['a second signal', 'SHUTDOWN'])('does not wait out the drain after %s', (cause) => {
    const { at, clock, ready, supervisor } = supervise()
    ready(0, 1)
    supervisor.signal('SIGTERM')
    at(0).onMessage({ type: 'draining', restMs: 600_000 })
    if (cause === 'SHUTDOWN') at(1).onMessage({ type: 'shutdown' })
    else supervisor.signal('SIGTERM')
    at(1).onMessage({ type: 'draining', restMs: 600_000 })
    clock.advance(10_000)
    for (const fork of [0, 1]) expect(at(fork).sent).toContain('killed')
  })

  test('kills a starting worker on a signal, and ends without a failure', () => {
    const { at, outcomes, ready, supervisor } = supervise()
    ready(0)
    supervisor.signal('SIGINT')
    expect(at(0).sent).toEqual([{ type: 'signal', signal: 'SIGINT', isRepeated: false }])
    expect(at(1).sent).toEqual(['killed'])
    at(1).onExit('SIGKILL')
    at(0).onExit(undefined)
    expect(outcomes).toEqual([undefined])
  })

  test('delivers a reload that a starting worker missed', () => {
    const { at, ready, supervisor } = supervise()
    supervisor.reload()
    expect(at(0).sent).toEqual([])
    ready(0)
    expect(at(0).sent).toEqual([{ type: 'reload' }])
  })

  test('fails when inherited sockets lose their last worker', () => {
    const { at, outcomes, ready } = supervise(false)
    ready(0, 1)
    for (const fork of [0, 1]) at(fork).onExit('SIGKILL')
    expect(outcomes).toEqual(['ready', expect.stringContaining('inherited sockets')])
  })

  test('fails an ACL SAVE if the first worker dies or is down', async () => {
    const { at, ready } = supervise()
    ready(0, 1)
    at(1).onMessage({ type: 'request', id: 1, request: { kind: 'acl-save' } })
    at(0).onExit('SIGKILL')
    at(1).onMessage({ type: 'request', id: 2, request: { kind: 'acl-save' } })
    await nextTurn()
    const failed = { type: 'reply', error: expect.stringContaining('not running') as string }
    expect(at(1).sent).toMatchObject([failed, failed])
  })
})
