import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { handOver } from '../../../../server/history/upstream/handover.ts'
import { TestCore } from '../../../support/core/test-core.ts'

test('a sole recorder stays until its publishes are answered, heard and written', async () => {
  const { clock, control } = new TestCore()
  const steps: string[] = []
  const line = { isPublishing: true }
  let heard = (): void => {}
  const recorder = {
    ...({ state: 'writing', rejectedMs: undefined } as const),
    lagMs: 0,
    barrier: (done: () => void) => void (heard = done),
  }
  const run = (_script: object, _args: readonly string[], done: (reply: [1, []]) => void) => {
    steps.push('left')
    done([1, []])
  }
  void handOver({ clock, control, line, link: { run }, recorder }).then(() => steps.push('stopped'))
  const later = async (): Promise<string[]> => {
    clock.advance(600)
    await setImmediate()
    return steps
  }
  expect(await later()).toEqual([])
  line.isPublishing = false
  expect(await later()).toEqual(['left'])
  heard()
  recorder.lagMs = 601
  expect(await later()).toEqual(['left'])
  // A message from after the barrier does not keep it.
  recorder.lagMs = 1
  expect(await later()).toEqual(['left', 'stopped'])
})
