import { withParts } from '../../backend/batching/parts.ts'
import type { Template } from '../../backend/channels/template.ts'
import { badSetting } from '../../backend/checks.ts'
import { consumeMethod } from '../../backend/consume.ts'
import { hookMethod } from '../../backend/hook.ts'
import type { Backend } from '../../backend/index.ts'
import { IssueClock } from '../../backend/issue-clock.ts'
import { snapshotMethod } from '../../backend/snapshot.ts'
import { tokenIssuer } from '../../backend/token-issuer.ts'
import { tokenRouteMethod } from '../../backend/token-route/route.ts'
import type { SigningSettings } from '../../backend/token.ts'
import { methodsOf } from '../../../shared/operations/methods.ts'
import type { SecretAlgorithm } from '../../../shared/token/mint-types.ts'
import { DEFAULT_LIFETIME_SECONDS } from '../../../shared/token/mint.ts'
import { shown, type LineLog } from '../../foundation/base/log.ts'
import type { PublishHooks } from '../../hook/hooks.ts'
import {
  hasSecret,
  issuerDirective,
  pinnedAlgorithms,
  type Issuer,
} from '../../access/token/verify/issuer.ts'
import type { TrustedIssuers } from '../../access/token/verify/trusted-issuers.ts'
import { invokeInProcess, type InProcessHost } from './in-process.ts'

/** The parts of the server that the methods use. */
export interface MethodsHost extends InProcessHost {
  readonly authenticator: { readonly issuers: Pick<TrustedIssuers, 'byIss'> }
  readonly hooks: Pick<PublishHooks, 'keys'>
}

/** The methods of `respcast/backend` for an embedding application, with the server's own secrets. */
export function backendOf(
  host: MethodsHost,
  log: LineLog,
  templates?: readonly Template[],
): Omit<Backend, 'emit'> {
  const clock = new IssueClock(() => host.clock.wallMs())
  const operations = methodsOf(withParts(invokeInProcess(host)), () => clock.cutoffMs())
  const warn = (text: string) => (error: unknown) =>
    log.warn({ cause: shown(String(error), host.config.boolean('hide-user-data-from-log')) }, text)
  const issuer = tokenIssuer(() => signingOf(host), clock)
  return {
    ...operations,
    token: issuer.token,
    tokenRoute: tokenRouteMethod({
      issuer,
      templates,
      warn: (text, cause) => (cause === undefined ? log.warn({}, text) : warn(text)(cause)),
    }),
    snapshot: snapshotMethod(operations.position, warn('a snapshot has no position')),
    hook: hookMethod(() => keysOf(host), warn('publish hook failed')),
    consume: consumeMethod({
      read: operations.read,
      log: warn('consume will retry'),
      isClosed: () => host.admission.closing,
    }),
  }
}

function keysOf({ hooks }: MethodsHost): readonly Uint8Array[] {
  if (hooks.keys.length > 0) return hooks.keys
  throw badSetting(
    'hook()',
    "needs publish-hook-secret-file. For this server's own clients, use onPublish()",
  )
}

/** Takes the key that verifies now: its file may have changed without a reload. */
async function signingOf({ authenticator, config }: MethodsHost): Promise<SigningSettings> {
  for (const { issuer, keys } of authenticator.issuers.byIss.values()) {
    if (!hasSecret(issuer)) continue
    checkLayout(issuer)
    const algorithm = pinnedAlgorithms(issuer)[0] as SecretAlgorithm
    const [current] = await keys.candidates(algorithm, undefined)
    if (current === undefined) continue
    const { iss, audience, claim, maxLifetimeSeconds } = issuer
    return {
      // The minter removes one line end, and the key itself may end with one.
      secret: Buffer.concat([current.material.export(), Buffer.from('\r\n')]),
      algorithm,
      issuer: iss,
      audience: audience[0] ?? '',
      claim,
      maxLifetimeSeconds,
      lifetimeSeconds: Math.min(DEFAULT_LIFETIME_SECONDS, maxLifetimeSeconds),
      maxTokenBytes: config.memory('jwt-max-token-size'),
    }
  }
  throw badSetting(
    'token()',
    'needs an issuer with a secret: set jwt-issuer, jwt-audience and jwt-secret-file. To sign with a private key, pass jwt.privateKey to createBackend() of respcast/backend',
  )
}

/** Under these settings, the server would ignore the grants of a minted token, or reject it. */
function checkLayout(issuer: Issuer): void {
  const { format, subjectClaim = 'sub', audienceClaim = 'aud' } = issuer
  const isDefault = {
    'claims-format': format.kind === 'respcast',
    'subject-claim': subjectClaim === 'sub',
    'audience-claim': audienceClaim === 'aud',
  }
  for (const [name, holds] of Object.entries(isDefault)) {
    if (!holds) throw badSetting('token()', `needs the default of ${issuerDirective(issuer, name)}`)
  }
}
