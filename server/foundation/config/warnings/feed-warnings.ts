import { EVENT_FEED, EVENT_PREFIX } from '../../../../shared/protocol/event-channels.ts'
import { compileGlob } from '../../../../shared/base/glob.ts'
import type { Settings } from '../settings.ts'
import { rulesOf } from './rule-warnings.ts'
import type { ValueWarning } from './warning.ts'

/** Reports a feed and a history rule that miss each other. A feed without any history of events is fine: a backend may subscribe to it. */
export function feedWarnings(settings: Settings): ValueWarning[] {
  const rules = rulesOf(settings, 'history')
  if (!settings.list('notify-events').includes('feed')) {
    const unused = rules.find(({ glob }) => glob === EVENT_FEED)
    if (unused === undefined) return []
    const text = `${unused.label} keeps nothing, because the feed is off. Add feed to notify-events.`
    return [{ directive: 'history', text }]
  }
  if (rules.some(({ glob }) => compileGlob(glob).matches(EVENT_FEED))) return []
  const near = rules.find(({ glob }) => glob.startsWith(EVENT_PREFIX))
  if (near === undefined) return []
  const text = `${near.label} does not match the feed, so XREAD cannot read it. Add: history ${EVENT_FEED}`
  return [{ directive: 'notify-events', text }]
}
