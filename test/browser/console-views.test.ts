import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Control } from '../../server/fleet/control/control.ts'
import type { KnownNode, NodeRecord } from '../../server/fleet/control/membership/node.ts'
import { LOCAL_STATUS, type BrokerStatus } from '../../server/fleet/broker/status.ts'
import { replaceParts } from '../support/core/replace-parts.ts'
import { FakeControl, nodeRecord } from '../support/upstream/fake-control.ts'
import { SOME_FIGURES, SOME_LINKS, upstreamStatus } from '../support/upstream/upstream-state.ts'
import { RUNS_ALL_VARIANTS, variants } from '../support/variants.ts'
import { Bed } from './bed.ts'
import { describeInChromium, DESKTOP, PHONE } from './chromium.ts'
import { ADMIN, MEMBER, openConsole, type ConsolePage } from './console-page.ts'

/** A look at a view: its address, and what is done there first. */
interface Look {
  readonly view: string
  readonly prepare?: (console: ConsolePage) => Promise<void>
}

const LOOKS: Readonly<Record<string, Look>> = {
  overview: { view: 'overview', prepare: (console) => console.waitFor('tiles', /Published\d/) },
  // Not next to health, which asks /readyz: the browser complains of a 503.
  'the overview while the upstream is not ready': {
    view: 'overview',
    prepare: (console) => console.waitFor('upstream-warning', 'no link to 10.0.0.7:6379'),
  },
  channels: { view: 'channels', prepare: (console) => console.row('news:sport').waitFor() },
  'a channel': {
    view: 'channel?name=news:sport',
    prepare: (console) => console.waitFor('message', 'hello'),
  },
  'a subject': {
    view: 'subject?user=jwt:ada',
    prepare: (console) => console.waitFor('explanation', 'member'),
  },
  connections: {
    view: 'connections',
    prepare: async (console) => {
      await console.page.locator('[role=row]').filter({ hasText: 'jwt:ada' }).waitFor()
      await console.page.getByLabel('Select 2', { exact: true }).check()
    },
  },
  'the details of a connection': {
    view: 'connections?id=2',
    prepare: (console) => console.waitFor('client-fields', 'jwt-sub'),
  },
  publish: {
    view: 'publish',
    prepare: async (console) => {
      await console.page
        .getByLabel('Name', { exact: true })
        .fill('a-name-without-a-break'.repeat(9))
      await console.page.getByRole('main').getByRole('button', { name: 'Publish' }).click()
      await console.waitFor('published', '0 receivers')
    },
  },
  tail: {
    view: 'tail',
    prepare: async (console) => {
      await console.page.getByRole('button', { name: /^Listen/ }).click()
      await console.waitFor('message', 'hello')
    },
  },
  'users and roles': { view: 'users', prepare: (console) => console.row('role:member').waitFor() },
  'the editor of a role': {
    view: 'users?name=role:member',
    prepare: (console) => console.waitFor('rule-check', 'The rules are valid.'),
  },
  'a question before a change': {
    view: 'users?name=role:member',
    prepare: async (console) => {
      await (await console.rulesAsText()).fill('off +nosuch')
      await console.waitFor('problem', 'nosuch')
      await console.button('Delete').click()
      await console.waitFor('affected', '1 live connection')
    },
  },
  'the token inspector': {
    view: 'tokens?client=2',
    prepare: async (console) => {
      await console.waitFor('explanation', '&news:*')
      await console.page.getByLabel('Channel or pattern').fill('news:sport')
      await console.button('Check').click()
      await console.waitFor('verdicts', 'denied')
    },
  },
  revocation: {
    view: 'revocations',
    prepare: async (console) => {
      await console.page.getByLabel('Revoke', { exact: true }).selectOption('CHANNEL')
      await console.page.getByLabel('Channel pattern').fill('news:*')
      await console.button('Preview').click()
      await console.waitFor('preview', '1 live connection')
      await console.row('1').waitFor()
    },
  },
  audit: { view: 'audit', prepare: (console) => console.waitFor('view-audit', 'nobody') },
  configuration: {
    view: 'configuration',
    prepare: (console) => console.row('acl-pubsub-default').waitFor(),
  },
  'a directive': {
    view: 'configuration?name=timeout',
    prepare: (console) => console.waitFor('commands', 'CONFIG SET timeout'),
  },
  health: {
    view: 'health',
    prepare: async (console) => {
      await console.waitFor('readiness', 'Ready')
      await console.page.getByText('total_error_replies').waitFor()
    },
  },
  'health with an upstream': {
    view: 'health',
    prepare: (console) => console.waitFor('upstream', '11,488 of 12,000'),
  },
  'the gateway that is alone': {
    view: 'gateways',
    prepare: async (console) => {
      await console.row('alone').waitFor()
      await console.waitFor('gateway-totals', 'does not share users or revocations')
    },
  },
  'gateways of which some need a look': {
    view: 'gateways',
    prepare: async (console) => {
      await console.waitFor('gateway-warning', 'berlin-3.gateways.example.com:6379 is fenced')
      await console.waitFor('gateway-totals', '5 gateways')
    },
  },
  'the details of a gateway': {
    view: 'gateways?id=2222222222222222',
    prepare: (console) => console.waitFor('facts', '10.0.0.2:8081'),
  },
  'the overview while a gateway is fenced': {
    view: 'overview',
    prepare: (console) => console.waitFor('gateway-warning', 'is fenced'),
  },
  'the command log': {
    view: 'health',
    prepare: async (console) => {
      await console.page.keyboard.press('l')
      await console.page.getByTestId('log').locator('summary').first().click()
    },
  },
  'the list of shortcuts': {
    view: 'health',
    prepare: async (console) => {
      await console.page.keyboard.press('?')
      await console.waitFor('shortcuts', 'Overview')
    },
  },
}

/** Several gateways: one serves, one drains, one is fenced, one has other settings. */
function fleet(nowMs: number): FakeControl {
  const control = new FakeControl()
  const startedAtMs = Date.now() - 90_000_000
  const other = (number: number, more: Partial<NodeRecord>, leaseMs: number): KnownNode => {
    const host = `berlin-${number}.gateways.example.com`
    return {
      ...nodeRecord({ number, startedAtMs, clients: 123_456, sessions: 120_000, version: '0.1.0' }),
      id: String(number).repeat(16),
      name: `${host}:6379`,
      addresses: { resp: `${host}:6379`, http: `${host}:8080`, admin: `10.0.0.${number}:8081` },
      leaseEndsMs: nowMs + leaseMs,
      ...more,
    }
  }
  control.nodes = [
    other(2, {}, 3_600_000),
    other(3, { applied: '6-1' }, 0),
    other(4, { isDraining: true }, 3_600_000),
    other(5, { digests: { ...nodeRecord().digests, issuers: 'others' } }, 3_600_000),
  ]
  return control
}

describeInChromium('views of the console in Chromium', (browser) => {
  let bed: Bed
  let ticking: ReturnType<typeof setInterval>
  /** Looks at servers that are not alone. */
  let statuses: Readonly<Record<string, BrokerStatus>>
  let controls: Readonly<Record<string, Control>>
  let ownControl: Control

  beforeAll(async () => {
    bed = await Bed.start({ user: [[...ADMIN], [...MEMBER]] })
    const shown = { links: SOME_LINKS, figures: SOME_FIGURES }
    const problems = ['no link to 10.0.0.7:6379 (ECONNREFUSED)']
    statuses = {
      'health with an upstream': upstreamStatus(shown),
      'the overview while the upstream is not ready': upstreamStatus({ ...shown, problems }),
      'the overview while a gateway is fenced': upstreamStatus(shown),
    }
    ownControl = bed.server.core.control
    const shared = fleet(bed.server.core.clock.monotonicMs())
    controls = {
      'gateways of which some need a look': shared,
      'the details of a gateway': shared,
      'the overview while a gateway is fenced': shared,
    }
    await bed.subscribe('ada', 'news:sport', 'user:ada:inbox')
    await bed.command('TOKEN', 'REVOKE', 'SUB', 'nobody', 'REASON', 'a reason')
    ticking = setInterval(() => bed.terminal.command('PUBLISH', 'news:sport', 'hello'), 100)
  })

  afterAll(async () => {
    clearInterval(ticking)
    await bed?.stop()
  })

  describe.each(
    variants([
      { name: 'on a desktop', viewport: DESKTOP, checksDark: true },
      { name: 'on a phone', viewport: PHONE, checksDark: false },
    ]),
  )('$name', ({ viewport, checksDark }) => {
    let console: ConsolePage

    beforeAll(async () => {
      console = await openConsole(browser(), bed.server, { viewport, colorScheme: 'light' })
    })

    afterAll(async () => {
      await console?.page.close()
    })

    test('the login is accessible, and needs no sideways scrolling', async () => {
      await console.open()
      await console.page.getByLabel('Password').waitFor()
      await expectGoodLook()
      await console.submitLogin()
      await console.waitFor('status', 'Online')
    })

    test.each(Object.keys(LOOKS))('%s: accessible, without sideways scrolling', async (look) => {
      const { view, prepare } = LOOKS[look] as Look
      const { core } = bed.server
      replaceParts(core, { brokerStatus: statuses[look] ?? LOCAL_STATUS })
      replaceParts(core, { control: controls[look] ?? ownControl })
      await console.goTo(view)
      await prepare?.(console)
      await expectGoodLook(RUNS_ALL_VARIANTS || look === 'overview')
      expect(console.complaints).toEqual([])
    })

    async function expectGoodLook(alsoInDark = true): Promise<void> {
      expect(await console.axeFindings()).toEqual([])
      expect(await console.neededWidth()).toBe(viewport.width)
      if (!checksDark || !alsoInDark) return
      // The dark theme changes only colors, so the other rules would find the same.
      await console.page.emulateMedia({ colorScheme: 'dark' })
      const findings = await console.axeFindings(['color-contrast', 'link-in-text-block'])
      await console.page.emulateMedia({ colorScheme: 'light' })
      expect(findings, 'in dark').toEqual([])
    }
  })
})
