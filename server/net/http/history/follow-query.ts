import { isCount, readParameters } from './query.ts'

/** Where and how one channel is followed, in the terms of XSUBSCRIBE. */
interface Start {
  readonly id: string
  readonly options: readonly string[]
}

const NAMES = ['follow', 'after', 'last', 'latest', 'starts', 'time'] as const

/**
 * Translates the `follow` parameters of an event stream into the arguments of XSUBSCRIBE commands, which validate the positions.
 *
 * Without `starts` there is one command. Its messages are merged by position, so one `Last-Event-ID` resumes all channels.
 *
 * @returns The reason why the request cannot be served, as a sentence for the peer.
 */
export function readFollows(query: string, lastEventId = ''): string[][] | string {
  if (!/(^|&)follow=/.test(query)) return []
  const read = readParameters(query, NAMES, ['follow'])
  if (typeof read === 'string') return read
  const { follow = [], after: [after] = [], last: [last] = [], latest: [latest] = [] } = read
  const [starts] = read.starts ?? []
  const shared = read.time ? ['WITHTIME'] : []
  if (starts !== undefined) {
    if ((after ?? last ?? latest) !== undefined || lastEventId !== '') {
      return 'starts cannot be combined with after, last, latest or Last-Event-ID'
    }
    const each = starts.split(',').map(readStart)
    if (each.length !== follow.length) return 'starts needs one entry for each follow'
    return commandsOf(follow, shared, (index) => each[index] as Start)
  }
  if (after !== undefined && last !== undefined) return 'after cannot be combined with last'
  if (last !== undefined && !isCount(last)) return 'last must be a non-negative integer'
  if (latest !== undefined && latest !== '') return 'latest takes no value'
  const start = startOf(lastEventId === '' ? after : lastEventId, last, latest !== undefined)
  return commandsOf(follow, shared, () => start)
}

/** An entry of `starts`: `[latest:]<position>` or `[latest:]last:<n>`. */
function readStart(entry: string): Start {
  const [, latest, last, after] = /^(latest:)?(?:last:(\d+)|(.*))$/s.exec(entry) ?? []
  return startOf(after, last, latest !== undefined)
}

function startOf(after: string | undefined, last: string | undefined, isLatest: boolean): Start {
  const options = isLatest ? ['LATEST'] : []
  if (after !== undefined) return { id: after, options }
  return { id: '+', options: [...options, 'COUNT', last ?? '0'] }
}

/** One command for each set of options. */
function commandsOf(
  channels: readonly string[],
  shared: readonly string[],
  startAt: (index: number) => Start,
): string[][] {
  const groups = new Map<string, { readonly head: string[]; readonly ids: string[] }>()
  for (const [index, channel] of channels.entries()) {
    const { id, options } = startAt(index)
    const group = groups.get(options.join()) ?? {
      head: [...shared, ...options, 'STREAMS'],
      ids: [],
    }
    groups.set(options.join(), group)
    group.head.push(channel)
    group.ids.push(id)
  }
  return [...groups.values()].map(({ head, ids }) => [...head, ...ids])
}
