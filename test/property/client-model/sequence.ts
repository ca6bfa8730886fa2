// A sequence depends only on its seed, so two builds can run the same one.

import { Dice } from '../../support/model/dice.ts'
import { check } from './check.ts'
import { MODES } from './modes.ts'
import { STYLES } from './reader.ts'
import { FORMS, NAMES, USERS, World } from './world.ts'

/** An index into a list whose length is not known yet. */
const INDEX = Array.from({ length: 12 }, (_, at) => at)
const BOOLEAN = [false, true]

const pick = (items, at) => items[at % items.length]

/** A frozen page runs no code. */
const onPage =
  (run) =>
  (world, at, ...args) => {
    const page = pick(world.pages, at)
    return page.scope.isFrozen ? undefined : run(world, page, ...args)
  }

const onReader = (name) =>
  onPage((world, { readers }, at) => readers.length > 0 && world[name](pick(readers, at)))

/** For operations after which a user may be away from its rooms. */
const upsetting = (run) =>
  Object.assign((world, ...args) => (world.members.forget(), run(world, ...args)), { upsets: true })

/** Each has its weight, the choices for each argument, and its effect. A new feature of the client adds its events here. */
const OPERATIONS = {
  subscribe: [
    7,
    [INDEX, [0, ...INDEX], STYLES, ['now', 'now', 'start', { last: 2 }, 0, 5, 11]],
    onPage((world, page, channel, style, start) => {
      const from = typeof start === 'number' ? pick(world.marks, start) : start
      world.subscribe(page, pick(world.channels, channel), style, from)
    }),
  ],
  publish: [
    6,
    [INDEX, [1, 1, 3, 8]],
    (world, channel, count) => world.publish(pick(world.channels, channel), count),
  ],
  unsubscribe: [2, [INDEX, INDEX], onReader('unsubscribe')],
  peek: [
    3,
    [INDEX, INDEX, [1, 15, 45, 100, 170, 230]],
    onPage((world, page, channel, ms) => {
      const reader = world.subscribe(page, pick(world.channels, channel), 'plain', 'now')
      return world.time.pass(ms).then(() => world.unsubscribe(reader))
    }),
  ],
  remount: [2, [INDEX, INDEX], onReader('remount')],
  take: [2, [[1, 2, 4]], ({ readers }, count) => readers.forEach((reader) => reader.take(count))],
  trim: [1, [INDEX], (world, channel) => world.trim(pick(world.channels, channel))],
  send: [3, [INDEX, FORMS, BOOLEAN], onPage((world, ...args) => world.send(...args))],
  setState: [
    3,
    [INDEX],
    onPage((world, page) => world.members.setState(page, (ms) => world.time.pass(ms))),
  ],
  cut: [3, [[false, false, true]], (world, isNewEpoch) => world.cut(isNewEpoch)],
  restart: [
    1,
    [BOOLEAN, [10, 300, 4000]], // A call of the backend needs a moment to arrive.
    upsetting((world, ...args) => world.time.pass(1).then(() => world.restart(...args))),
  ],
  sleepOrWake: [
    2,
    [INDEX],
    upsetting(({ pages }, at) => {
      const { scope } = pick(pages, at)
      scope[scope.isFrozen ? 'resume' : 'freeze']()
    }),
  ],
  reload: [1, [INDEX], onPage((world, page) => world.reload(page))],
  refreshToken: [
    1,
    [INDEX],
    onPage((_world, { client, user }) => user && void client.refreshToken().catch(() => undefined)),
  ],
  fail: [
    2,
    [
      ['down', 'busy', 'csrf', 'slow', 'throws', 'throws for some'],
      [500, 5000, 40_000],
    ],
    upsetting((world, ...args) => world.fail(...args)),
  ],
  toggle: [
    3,
    [USERS, [...NAMES, ...FORMS], ['recheck', 'recheckChannel', 'removeMember']],
    upsetting((world, ...args) => world.toggle(...args)),
  ],
  recheck: [
    2,
    [[...USERS, ...NAMES]],
    upsetting(({ backend, site, rechecked }, name) => {
      rechecked.add(name)
      if (site.core) void backend[USERS.includes(name) ? 'recheck' : 'recheckChannel'](name)
    }),
  ],
  ban: [1, [USERS], upsetting((world, user) => (world.toggleBan(user), world.time.pass(1)))],
  signOut: [
    1,
    [INDEX, BOOLEAN],
    upsetting((world, at, isRevoked) => world.signOut(pick(world.browsers, at), isRevoked)),
  ],
  signIn: [
    2,
    [INDEX, USERS],
    upsetting((world, at, user) => world.signIn(pick(world.browsers, at), user)),
  ],
  check: [1, [], check],
}

const PAUSES_MS = [0, 0, 0, 5, 30, 100, 400, 1500, 5000]

/** `authorize` has most of the logic, so it gets half of the browsers. */
function modeOf(dice) {
  const names = Object.keys(MODES)
  return dice.pick(dice.oneIn(2) ? names : names.filter((name) => MODES[name].source === 'route'))
}

/** @param mode That of all pages. By default each browser has its own. */
export function sequenceOf(seed, mode) {
  const dice = new Dice(seed)
  const browserOf = (user, most) => {
    const common = { mode: mode ?? modeOf(dice), share: dice.oneIn(2), sse: dice.oneIn(5) }
    const pageOf = () => ({
      ...common,
      resume: dice.oneIn(2),
      inBand: dice.oneIn(8),
      room: dice.pick([undefined, 'list', 'list', 'count']),
      jitter: 0.1 + 0.8 * dice.unit(),
    })
    return { user: dice.oneIn(5) ? null : user, pages: dice.several(1, most, pageOf) }
  }
  const setup = {
    browsers: [browserOf(USERS[0], 3), browserOf(dice.pick(USERS), 2)],
    guests: dice.oneIn(3),
    hasRole: dice.oneIn(4),
    revocation: dice.pick(['close', 'unsubscribe']),
    lifetimeSeconds: dice.pick([120, 900, 900]),
    // Without it, subscriptions wait for the login, as in an attempt that does not offer `try.`.
    hasTry: !dice.oneIn(5),
    splitsWrites: seed % 4 === 0,
    delaysMs: dice.pick([[1], [10], [60], [1, 10, 30, 200]]),
  }
  // Each sequence leaves some operations out, so that the others meet more often. In some, all pages stay in the room.
  const isInRoom = dice.oneIn(6)
  const names = Object.entries(OPERATIONS).flatMap(([name, [weight, , run]], at) =>
    at < 2 || !(isInRoom ? run.upsets : dice.oneIn(3))
      ? Array(isInRoom && /^(setState|cut)$/.test(name) ? 12 : weight).fill(name)
      : [],
  )
  const entering = [0, 1, 2, 3, 4].map((at) => ({
    name: 'subscribe',
    args: [at, 0, 'plain', 'now'],
  }))
  const stepOf = (name, pauseMs) => ({
    name,
    args: OPERATIONS[name][1].map((choices) => dice.pick(choices)),
    pauseMs,
  })
  const steps = [
    ...(isInRoom ? [...entering, { name: 'check', args: [] }] : []),
    ...dice.several(2, 6, () => stepOf('subscribe', 0)),
    ...dice.several(10, 40, () => stepOf(dice.pick(names), dice.pick(PAUSES_MS))),
  ]
  return { setup, steps }
}

/** Runs a sequence to its end, and then a check. @returns The first violation. */
export async function play({ setup, steps }, build) {
  const world = new World(setup, build)
  let violation
  try {
    for (const { name, args, pauseMs } of [...steps, { name: 'check', args: [] }]) {
      const result = OPERATIONS[name][2](world, ...args)
      if (name === 'check') {
        const found = await result
        violation ??= found
      } else if (result instanceof Promise) await result
      // Without a pause, the next step is in the same event-loop iteration.
      if (pauseMs > 0) await world.time.pass(pauseMs)
    }
  } finally {
    await world.end()
  }
  return { violation }
}

/** Removes each step without which a sequence still fails. */
export async function shrunk(sequence, fails) {
  const { setup } = sequence
  let { steps } = sequence
  for (let at = steps.length - 1; at >= 0; at--) {
    const fewer = steps.toSpliced(at, 1)
    if (await fails({ setup, steps: fewer })) steps = fewer
  }
  return { setup, steps }
}
