import { allowsOtherOwners, originRules } from '../origins.ts'
import type { Settings } from '../settings.ts'
import type { ValueWarning } from './warning.ts'

/** Warns of what a deployment gives up. */
export function deploymentWarnings(settings: Settings): ValueWarning[] {
  const warnings: ValueWarning[] = []
  if (!settings.boolean('upstream-tls-verify')) {
    const text =
      "the upstream's certificate is not verified, so another server could pose as it. Set upstream-tls-ca-cert-file instead, if your provider offers a CA."
    warnings.push({ directive: 'upstream-tls-verify', text })
  }
  // With a cookie, the origin is all that keeps another site from acting as the user.
  const usesCookie = settings.text('ws-token-cookie') !== ''
  for (const rule of originRules(settings.list('ws-allowed-origins'))) {
    if (!allowsOtherOwners(rule, usesCookie)) continue
    const remedy = usesCookie
      ? 'With ws-token-cookie, list exact origins, or use a domain of your own.'
      : "List exact origins, or keep your project's and account's names around the *."
    const text = `security warning: ${rule.origin} also allows other people's sites under ${rule.wildcard?.domain}. ${remedy}`
    warnings.push({ directive: 'ws-allowed-origins', text })
  }
  return warnings
}
