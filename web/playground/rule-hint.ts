import { make } from './dom.ts'
import { showGlob } from './format.ts'

const FEATURES = {
  history: { title: 'History', noRule: 'NOHISTORY', options: ' sender yes', grant: '+@stream' },
  presence: { title: 'Presence', noRule: 'NOPRESENCE', options: '', grant: '+presence' },
}

/**
 * One line that says why a channel has no history or presence, and what enables it.
 *
 * @param code The prefix of the server's error reply, if there was one.
 */
export function ruleHint(
  feature: keyof typeof FEATURES,
  channel: string,
  code: string | undefined,
): (string | Node)[] {
  const { title, noRule, options, grant } = FEATURES[feature]
  if (code === noRule) {
    const directive = `${feature} ${showGlob(channel)}${options}`
    return [`${title} is off. Add the directive `, make('code', { text: directive })]
  }
  if (code === 'NOPERM') {
    return [`${title} is denied. Your role needs `, make('code', { text: grant })]
  }
  return [`${title} is unavailable.`]
}
