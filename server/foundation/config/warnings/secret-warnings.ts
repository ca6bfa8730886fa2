import { fromByteString } from '../../base/byte-string.ts'
import { shown } from '../../base/log.ts'
import { DIRECTIVES, takesEffect, type NameOf } from '../directives.ts'
import { configuredFiles, readRegularText } from '../files.ts'
import type { Settings } from '../settings.ts'
import { passwordVariableOf } from '../starter/platform.ts'
import { holdsSecret } from '../tables/tokens.ts'
import { findPlaceholder } from './placeholders.ts'
import type { ValueWarning } from './warning.ts'
import { variablePlace } from '../environment.ts'

interface Secret {
  readonly directive: string
  /** Names the secret and its place. */
  readonly label: string
  /** Byte strings. There are several during a rotation. */
  readonly values: readonly string[]
}

/** Lists the configured secrets that are placeholders. A warning helps to guess its secret, so keep it from untrusted clients. */
export function secretWarnings(settings: Settings): ValueWarning[] {
  return [...inlineSecrets(settings), ...fileSecrets(settings)].flatMap(
    ({ directive, label, values }) => {
      const problem = values.map((value) => findPlaceholder(fromByteString(value))).find(Boolean)
      if (problem === undefined) return []
      const text = `security warning: ${label} ${problem}, so anyone can guess it. Replace it with a random secret.`
      return { directive, text }
    },
  )
}

function inlineSecrets(settings: Settings): Secret[] {
  const plain = DIRECTIVES.filter(
    (each) => takesEffect(each) && each.type === 'string' && each.sensitive === true,
  ).filter(({ name }) => name !== 'jwt-jwks-url')
  return [
    ...plain.map(({ name }) => ({
      directive: name,
      label: `${name} (${settings.source(name).where})`,
      values: [settings.text(name as NameOf<'string'>)],
    })),
    ...settings.lines('issuer').flatMap((words, at) => {
      const directive = `issuer ${words[0]} ${words[1]}`
      const label = `${directive} (${settings.lineSource('issuer', at).where})`
      return holdsSecret(words) ? { directive, label, values: words.slice(2) } : []
    }),
    ...settings.lines('user').map((words, at) => {
      const { kind, where } = settings.lineSource('user', at)
      const place = kind === 'platform' ? variablePlace(passwordVariableOf(words[0])) : where
      return passwordsOf('user', words, place)
    }),
  ]
}

function fileSecrets(settings: Settings): Secret[] {
  return configuredFiles(settings).flatMap(({ directive, path, kind, content }) => {
    if (kind !== 'input' || content !== 'secret') return []
    const lines = readRegularText(path).trim().split('\n')
    if (directive === 'aclfile') {
      return lines
        .map((line) => line.trim().split(/[ \t]+/))
        .filter(([keyword]) => keyword?.toLowerCase() === 'user')
        .map((words) => passwordsOf(directive, words.slice(1), path))
    }
    // Other files hold one secret. If that is binary, a short line of it could match by chance.
    const values = directive === 'publish-hook-secret-file' ? lines : [lines.join('\n')]
    return { directive, label: `the secret in ${path}`, values }
  })
}

function passwordsOf(
  directive: string,
  [name = '', ...rules]: readonly string[],
  where: string,
): Secret {
  return {
    directive,
    label: `the password of user '${shown(fromByteString(name))}' (${where})`,
    values: rules.filter((rule) => rule.startsWith('>')).map((rule) => rule.slice(1)),
  }
}
