import { canonicalRule, readHistoryRule } from '../history-rules.ts'
import { AT_START, LONG_MAX, boolean, lines, memory } from '../spec.ts'

export const HISTORY = {
  history: lines(
    'Keeps recent messages of the channels that match a glob: `<glob> [count <n>] [age <seconds>] [bytes <size>] [sender yes|no] [conflate <ms>]`. The first matching rule applies.',
    {
      ...AT_START,
      canonicalLine: canonicalRule,
      check: (words) => {
        const rule = readHistoryRule(words)
        return typeof rule === 'string' ? rule : undefined
      },
    },
  ),
  'history-max-memory': memory(
    '128mb',
    'Memory for all history. Above it, channels are evicted from the rule that holds the most. Gateways lower the default in a small upstream.',
    { ...AT_START, range: [1_024, LONG_MAX] },
  ),
  'history-save': boolean(
    'yes',
    'Saves kept messages and publish ids to `dir` at a clean stop, and continues from them at the next start. By default, only a server with an issuer and a `token-log-file` does so. A gateway ignores it, because its upstream keeps both.',
    AT_START,
  ),
}
