import { shown } from '../../base/log.ts'
import { AT_START, integer, lines, list, seconds } from '../spec.ts'

export const MAX_PRESENCE_RULES = 32

export const PRESENCE = {
  presence: lines('Tracks which token users are subscribed to the channels that match a glob.', {
    ...AT_START,
    check: (words) =>
      words.length === 1 && words[0] !== ''
        ? undefined
        : 'expected one channel pattern, as in: presence room:*',
  }),
  'presence-grace': seconds(
    10,
    'How long a member stays in a room after its connection ends, so that a reload shows nothing.',
  ),
  'presence-max-list': integer(
    500,
    [1, 10_000],
    'Watchers of a room with more members get only its count.',
    AT_START,
  ),
  'notify-events': list(
    '',
    'Classes of events that are published on `__respcast__:*` channels for backends: `members`, `occupancy`, `sessions`. With `feed`, they are also published as JSON on `__respcast__:events`.',
    {
      ...AT_START,
      check: (words) => {
        const unknown = words.find(
          (word) => !['members', 'occupancy', 'sessions', 'feed'].includes(word),
        )
        if (unknown !== undefined)
          return `unknown class '${shown(unknown)}', expected members, occupancy, sessions or feed`
        if (words.length === 0 || words.some((word) => word !== 'feed')) return undefined
        return 'feed only repeats other classes, as in: notify-events sessions feed'
      },
    },
  ),
}
