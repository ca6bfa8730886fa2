import { hookLinesOf } from '../hook-settings.ts'
import type { Settings } from '../settings.ts'
import { rulesOf } from './rule-warnings.ts'
import type { ValueWarning } from './warning.ts'

/** Lists hooks that are called without TLS, and secrets that sign nothing. It never repeats a URL. */
export function hookWarnings(settings: Settings): ValueWarning[] {
  const hooks = hookLinesOf(settings)
  if (hooks.length === 0) {
    const text =
      'the secret is unused, because there is no publish-hook line. Add one, or remove the secret.'
    return (['publish-hook-secret', 'publish-hook-secret-file'] as const)
      .filter((directive) => settings.text(directive) !== '')
      .map((directive) => ({ directive, text }))
  }
  const rules = rulesOf(settings, 'publish-hook')
  return hooks.flatMap(({ isOnLoopback, url }, at) => {
    if (isOnLoopback || url.protocol === 'https:') return []
    const text = `${rules[at]?.label} sends messages unencrypted to a remote host, and its answers can be forged. Use https.`
    return { directive: 'publish-hook', text }
  })
}
