// The ways in which the manual keeps a list live. Each returns what it shows, and what it should show.

import { channelStore, subscriptionGroup } from '../../../web/bindings/store/index.ts'
import { openElement } from './element.ts'

/** Rows of the first two are updated. The others only grow. Only `doc:*` has history. */
export const CHANNELS = {
  changing: ['doc:tickets', 'order:tickets'],
  growing: ['doc:posts', 'order:posts'],
}

const byId = (rows) =>
  [...new Map(rows.map((row) => [row.id, row])).values()].toSorted((a, b) => a.id - b.id)
const PAGE_ROWS = 3
const select = (rows, { isOpen, page }) =>
  rows
    .filter(({ version }) => !isOpen || version % 2 === 0)
    .slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS)

function subscribe({ client }, dice, channel, options) {
  if (dice.oneIn(2)) {
    const subscription = client.subscribe(channel, options.onMessage ?? options, options)
    return () => subscription
  }
  const store = subscriptionGroup(client)(channel, options)
  store.subscribe(() => undefined)
  return store.snapshot
}

export const VIEWS = {
  /** A table with a filter and paging. */
  onChange(page, dice) {
    const channel = dice.pick(CHANNELS.changing)
    let [query, shown] = [{ isOpen: false, page: 0 }, []]
    const state = subscribe(page, dice, channel, {
      async onChange() {
        const asked = query
        shown = await page.request((rows) => select(rows[channel], asked))
      },
    })
    return {
      channel,
      state,
      shown: () => shown,
      expected: (rows) => select(rows[channel], query),
      browse() {
        query = { isOpen: dice.oneIn(2), page: dice.below(2) }
        state().reload()
      },
    }
  },

  element(page, dice) {
    const channel = dice.pick(CHANNELS.growing)
    let shown = []
    const reload = () =>
      page.request((rows) => [...rows[channel]]).then((rows) => () => (shown = rows))
    const element = openElement(page.client, { name: channel }, reload, () => undefined)
    return {
      channel,
      state: () => element.attributes,
      shown: () => shown,
      expected: (rows) => rows[channel],
    }
  },

  onStale(page, dice) {
    const channel = dice.pick(CHANNELS.growing)
    let shown = []
    const state = subscribe(page, dice, channel, {
      onMessage: ({ data }) => shown.push(data),
      onStale: async () => (shown = await page.request((rows) => [...rows[channel]])),
    })
    return { channel, state, shown: () => byId(shown), expected: (rows) => rows[channel] }
  },

  /** Its `onGap` either rejects, or returns nothing and hides its failures, as `router.refresh()` does. */
  snapshot(page, dice, first) {
    const [channel] = CHANNELS.growing
    const take = (rows, from) => ({ from, initial: [...rows[channel]] })
    const refresh = async () => store.offer(await page.request(take))
    const store = channelStore(page.client, channel, {
      ...first(take),
      itemKey: ({ id }) => id,
      onGap: dice.oneIn(2) ? refresh : () => void refresh().catch(() => undefined),
    })
    store.subscribe(() => undefined)
    const shown = () => byId(store.snapshot().value)
    return { channel, state: store.snapshot, shown, expected: (rows) => rows[channel] }
  },
}
