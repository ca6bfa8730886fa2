import { CHANNEL_OVERHEAD_BYTES, MESSAGE_OVERHEAD_BYTES } from '../../server/history/tail.ts'
import { markdownTable } from '../table.ts'
import { BYTES } from './meter.ts'
import { ROWS, TARGET, type Results } from './rounds.ts'

const SIZES = [10_000, 100_000, 1_000_000]

/** The default `age` of a rule. */
const AGE_SECONDS = 300
/** Well beyond the library's retries, and the least that causes no warning. */
const ID_SECONDS = 60
/** A token lasts 900 s by default, and is refreshed after 60 to 85 % of that. */
const REFRESH_SECONDS = 900 * 0.725
/** The part of a data primary's capacity to plan for, which leaves room for peaks. */
const MAX_PERCENT = 70
/** The name of an inbox. */
const NAME_BYTES = 32

const MB = 1_048_576

/** Scales the results to deployments of each size. @param measuredPages The pages whose work was measured. */
export function sizingTable(results: Results, measuredPages: number): string {
  const columns = SIZES.map((pages) => {
    const primary = (results[ROWS.busy] * pages) / measuredPages
    const fleets = Math.ceil(primary / MAX_PERCENT)
    const share = pages / TARGET.pages
    const tokens = (TARGET.loads + 2 * TARGET.rechecks) * share + pages / REFRESH_SECONDS
    return {
      'Messages a second': exact(TARGET.messages * share),
      'Page loads a second': exact(TARGET.loads * share),
      'Token requests a second, at most': about(tokens),
      "Work for the data primary, % of one's capacity": about(primary),
      'Cores of all gateways': about((results[ROWS.gateways] * pages) / measuredPages / 100),
      'Fleets, each with its own upstream': exact(fleets),
      ...fleetOf(pages / fleets, results),
    }
  })
  const labels = Object.keys(columns[0]) as (keyof (typeof columns)[0])[]
  const rows = labels.map((label) => [label, ...columns.map((column) => column[label])])
  return markdownTable(['Open pages', ...SIZES.map(exact)], rows)
}

function fleetOf(pages: number, results: Results) {
  const share = pages / TARGET.pages
  const gateways = Math.ceil(TARGET.gateways * share)
  const kept = TARGET.messages * share * AGE_SECONDS
  const ids = TARGET.messages * share * ID_SECONDS
  const history =
    kept * (MESSAGE_OVERHEAD_BYTES + BYTES) + pages * (CHANNEL_OVERHEAD_BYTES + NAME_BYTES)
  const memory =
    kept * results[ROWS.messageBytes] +
    ids * results[ROWS.idBytes] +
    pages * results[ROWS.pageBytes]
  const setting = (value: number): string => about(value).replaceAll(',', '')
  return {
    'Gateway processes of a fleet, with a spare': exact(gateways + 1),
    "The data primary's memory, MB": about(memory / MB),
    '`maxclients`': setting((1.2 * pages) / gateways),
    // Fair shares cost CPU above half of the limit.
    '`history-max-memory`': `${setting((2.2 * history) / MB)}mb`,
    '`publish-max-ids` and `publish-max-ids-per-user`': setting(ids),
  }
}

function exact(value: number): string {
  return value.toLocaleString('en-US')
}

function about(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 2 })
}
