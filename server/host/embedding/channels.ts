// The configuration that the option `channels` stands for.

import { templatesOf, type Template } from '../../backend/channels/template.ts'
import { historyRules } from '../../backend/channels/rules.ts'
import { toByteString } from '../../foundation/base/byte-string.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { overridden, type LoadedConfig, type Sources } from '../../foundation/config/load.ts'
import { optionStatements } from '../../foundation/config/options.ts'
import { SAME_ORIGIN } from '../../foundation/config/origins.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { Defaults } from '../../foundation/config/starter/defaults.ts'
import { isCovered } from '../../foundation/config/warnings/glob-coverage.ts'
import { newSecret } from './generated-secret.ts'
import type { EmbedOptions } from './options.ts'

/** The source of the settings that come from here, and so of a generated secret. */
const FROM_CHANNELS = 'option channels'

/** The JWT secret, if the server has generated it. */
export function generatedSecretOf(config: Settings): string | undefined {
  return config.source('jwt-secret').where === FROM_CHANNELS ? config.text('jwt-secret') : undefined
}

/** Puts the secret of an earlier start in place of the generated one. */
export function withSecret(loaded: LoadedConfig, secret: string): LoadedConfig {
  const statements = optionStatements({ 'jwt-secret': secret })
  return overridden(
    loaded,
    statements.map((each) => ({ ...each, where: FROM_CHANNELS })),
  )
}

/** @throws RespcastError `ERR_CONFIG` */
export function declaredIn({ channels }: EmbedOptions): readonly Template[] | undefined {
  try {
    return channels === undefined ? undefined : templatesOf(channels)
  } catch (error) {
    throw new RespcastError('ERR_CONFIG', (error as Error).message)
  }
}

/** The directives for one process on a public interface, where the application's own leave them open. */
export function channelDefaults(options: EmbedOptions): Sources['defaults'] {
  const templates = declaredIn(options)
  if (!templates) return undefined
  const secret = newSecret()
  return (given, env, onMistake) => {
    const defaults = new Defaults(given, env, onMistake, 'option', FROM_CHANNELS)
    defaults.set({ port: '0', 'ws-allowed-origins': SAME_ORIGIN })
    defaults.readIssuer()
    if (defaults.lacksKey) {
      const sharedWith = sharerOf(given, options)
      if (env['RESPCAST_JWT_SECRET']) defaults.readSecret()
      else if (sharedWith === undefined) defaults.add('jwt-secret', [secret])
      else {
        throw new RespcastError(
          'ERR_CONFIG',
          `RESPCAST_JWT_SECRET is not set. With ${sharedWith}, all processes need the same secret of at least 32 bytes. ` +
            `Generate one with: node -p "crypto.randomBytes(32).toString('hex')". If it is in .env, load that first with process.loadEnvFile().`,
        )
      }
    }
    const presence = templates.flatMap((each) => (each.presence ? [[each.glob]] : []))
    for (const [name, rules] of [
      ['history', [...historyRules(templates).values()]],
      ['presence', presence],
    ] as const) {
      const earlier = given.lines(name).map(([glob = '']) => glob)
      for (const words of rules.map((rule) => rule.map(toByteString))) {
        const [glob = ''] = words
        if (!isCovered(glob, earlier)) defaults.add(name, words)
        earlier.push(glob)
      }
    }
    return defaults.statements
  }
}

/** What rules out a generated secret. An outbox belongs to its servers' keys, so a new secret after a deploy would stop it. */
function sharerOf(given: Settings, { testing }: EmbedOptions): string | undefined {
  if (given.text('upstream') !== '' && !testing) return 'an upstream'
  return given.text('outbox') === '' ? undefined : 'an outbox'
}
