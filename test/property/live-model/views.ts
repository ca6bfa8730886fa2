// The ways in which the manual keeps a list live. Each returns what it shows, and what it should show.

import {
  channelStore,
  liveKey,
  LiveStore,
  subscriptionGroup,
} from '../../../web/bindings/store/index.ts'
import { Bound } from './bound.ts'
import { openElement } from './element.ts'

/** Rows of the first two are updated, and their lists may be cached or lose a publish unnoticed. The others only grow. Only `doc:*` has history. */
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

function subscribe({ client }, dice, channel, options, onStatus = (_status) => undefined) {
  if (dice.oneIn(2)) {
    const all = { ...options, on: { status: onStatus } }
    const subscription = client.subscribe(channel, options.onMessage ?? all, all)
    return () => subscription
  }
  const store = subscriptionGroup(client)(channel, options)
  store.subscribe(() => onStatus(store.snapshot().status))
  return store.snapshot
}

const anyQuery = (dice) => ({ isOpen: dice.oneIn(2), page: dice.below(2) })

/** Without `max-age`, nothing repairs a lost publish, and so its channel loses none. */
const elementWith = (attributes) => (page, dice) => {
  const hasAge = 'max-age' in attributes
  const channel = dice.pick(hasAge ? CHANNELS.changing : CHANNELS.growing)
  const bound = new Bound({ hasAge })
  let shown = []
  async function reload() {
    const requestedMs = Date.now()
    const rows = await page.request((all) => [...all[channel]], channel)
    return () => ((shown = rows), bound.shown(requestedMs))
  }
  const element = openElement(page.client, { ...attributes, name: channel }, reload, bound)
  const state = () => element.attributes
  return {
    channel,
    state,
    bound,
    hasAge,
    close: element.remove,
    shown: () => shown,
    expected: (rows) => rows[channel],
  }
}

export const VIEWS = {
  /** A table with a filter and paging. */
  onChange(page, dice) {
    const channel = dice.pick(CHANNELS.changing)
    const bound = new Bound({ hasAge: true })
    let [query, shown] = [{ isOpen: false, page: 0 }, []]
    const options = {
      onMessage: () => bound.changed(),
      async onChange() {
        const [asked, requestedMs] = [query, Date.now()]
        shown = await page.request((rows) => select(rows[channel], asked), channel)
        bound.shown(requestedMs)
      },
    }
    const state = subscribe(page, dice, channel, options, (status) => bound.status(status))
    return {
      channel,
      state,
      bound,
      hasAge: true,
      shown: () => shown,
      expected: (rows) => select(rows[channel], query),
      browse() {
        query = anyQuery(dice)
        state().reload()
      },
    }
  },

  /** The same table. Each query has a store of its own. */
  useLive(page, dice) {
    const channel = dice.pick(CHANNELS.changing)
    const bound = new Bound({ hasAge: true })
    let query, store, end
    function browse() {
      const asked = (query = anyQuery(dice))
      async function load() {
        const requestedMs = Date.now()
        return {
          asked,
          requestedMs,
          rows: await page.request((rows) => select(rows[channel], asked), channel),
        }
      }
      end?.()
      store = new LiveStore(page.client, channel, { load, key: liveKey([asked]) }, store)
      store.options = { ...store.options, onMessage: () => bound.changed() }
      const show = () => {
        const { status, data } = store.snapshot()
        bound.shown(data?.requestedMs ?? -Infinity)
        bound.status(status)
        if (data && (data.asked !== asked || status === 'denied'))
          bound.violation ??= 'shows rows that it must not'
      }
      end = store.subscribe(show)
      show()
    }
    browse()
    const [state, shown] = [() => store.snapshot(), () => store.snapshot().data?.rows]
    return {
      channel,
      state,
      bound,
      hasAge: true,
      shown,
      expected: (rows) => select(rows[channel], query),
      browse,
    }
  },

  element: elementWith({}),
  'element with max-age': elementWith({ 'max-age': '60' }),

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
