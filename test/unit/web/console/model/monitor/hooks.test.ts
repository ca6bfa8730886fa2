import { expect, test } from 'vitest'
import {
  hookFindings,
  mergeHooks,
  recentHookFailures,
  type HookFailure,
} from '../../../../../../web/console/model/monitor/hooks.ts'

function reading(name: string, lines: string[], hookFailures: readonly HookFailure[] = []) {
  const fields = new Map(lines.map((line, at) => [`hook${at}`, line]))
  return { gateway: { id: name, number: 1, name }, fields, hookFailures }
}

test('hooks are summed by name, and gateways without one are named', () => {
  const merged = mergeHooks([
    reading('one', ['name=room:*,passed=2,failed=1', 'name=news,passed=1']),
    reading('two', ['name=room:*,passed=3,failed=0']),
    reading('without', []),
  ])
  expect(
    merged.map((hook) => [hook.name, Object.fromEntries(hook.counts), hook.missingOn]),
  ).toEqual([
    ['room:*', { passed: 5, failed: 1 }, ['without']],
    ['news', { passed: 1 }, ['two', 'without']],
  ])
  expect(mergeHooks([reading('without', [])])).toEqual([])
})

test('a hook is reported for a minute after its failures, but not for rejections or a reset', () => {
  let last: ReturnType<typeof reading> | undefined
  const details = (
    [
      [0, 'failed=7,timeout=0,rejected=0'],
      [2_000, 'failed=7,timeout=0,rejected=9'],
      [4_000, 'failed=9,timeout=0,rejected=9'],
      [6_000, 'failed=9,timeout=1,rejected=9'],
      [64_000, 'failed=0,timeout=0,rejected=0'],
      [66_000, 'failed=0,timeout=0,rejected=0'],
    ] as const
  ).map(([nowMs, counts]) => {
    const next = reading('one', [`name=room:*,${counts}`])
    last = { ...next, hookFailures: recentHookFailures(last, next.fields, nowMs) }
    return hookFindings([last, reading('without', [])]).map(({ detail }) => detail)
  })
  expect(details).toEqual([
    [],
    [],
    ['2 messages not published: failed'],
    ['3 messages not published: failed, timeout'],
    ['1 message not published: timeout'],
    [],
  ])
})
