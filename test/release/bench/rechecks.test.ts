// A short form of `npm run bench -- rechecks`.
import { expect, test } from 'vitest'
import { withFleet } from '../../../bench/rechecks/fleet.ts'
import { recheckCosts, recordCosts, stalledSignOuts } from '../../../bench/rechecks/scenarios.ts'
import { ROOT } from '../../support/process.ts'

const SIZES = { sessions: 20, records: 300, calls: 5, seconds: 1 }

test('every figure is measured, and no sign-out fails beside a crashed gateway', () =>
  withFleet(ROOT, async (fleet) => {
    const costs = { ...(await recheckCosts(fleet, SIZES)), ...(await recordCosts(fleet, SIZES)) }
    expect(Math.min(...Object.values(costs))).toBeGreaterThan(0)
    expect(await stalledSignOuts(fleet, SIZES, 'crashed')).toMatchObject({
      'failed calls, other gateway crashed': 0,
    })
  }))
