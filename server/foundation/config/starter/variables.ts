import { toByteString } from '../../base/byte-string.ts'
import { findTextMistake, unwrap } from '../../base/text-mistakes.ts'
import { variablePlace, type Environment, type OnMistake } from '../environment.ts'
import { LIST_FORM, readPatterns } from '../lists.ts'
import { ConfigError } from '../parse.ts'
import { findPlaceholder } from '../warnings/placeholders.ts'
import { readChannels } from './users.ts'

const GENERATE = 'Generate one with: respcast init --env'

/** Reads variables as byte strings. One with a mistake is reported, and read as empty. */
export class Variables {
  readonly #env: Environment
  readonly #onMistake: OnMistake

  constructor(env: Environment, onMistake: OnMistake) {
    this.#env = env
    this.#onMistake = onMistake
  }

  text(variable: string): string {
    return toByteString(unwrap(this.#env[variable] ?? ''))
  }

  origins(): string {
    const remedy = `List the origins of your pages, such as https://app.example.com. ${LIST_FORM}`
    const origins = readPatterns(this.#env['RESPCAST_ORIGINS'] ?? '')
    if (typeof origins !== 'string' && origins.length > 0) return toByteString(origins.join(' '))
    const reason = typeof origins === 'string' ? origins : 'it is not set, or lists no origin'
    return this.#report('RESPCAST_ORIGINS', 'ws-allowed-origins', reason, remedy)
  }

  channels(): string[] {
    const channels = readChannels(this.#env['RESPCAST_CHANNELS'] ?? '')
    if (typeof channels !== 'string') return channels.map(toByteString)
    this.#report('RESPCAST_CHANNELS', '', channels, `List patterns such as room:*. ${LIST_FORM}`)
    return []
  }

  /** Drops line ends and rejects quotes, as `respcast/backend` does with the same variable. */
  secret(variable: string, directive: string, minBytes: number): string {
    const bytes = Buffer.from(this.#env[variable]?.replace(/[\r\n]+$/, '') ?? '')
    const mistake = findTextMistake(bytes)
    if (mistake)
      return this.#report(variable, directive, `it ${mistake}`, 'Set only the secret itself.')
    if (bytes.length >= minBytes) return bytes.toString('latin1')
    const problem = findPlaceholder(bytes.toString()) ?? `is shorter than ${minBytes} bytes`
    const reason = bytes.length === 0 ? 'it is not set' : `it ${problem}`
    return this.#report(variable, directive, reason, GENERATE)
  }

  #report(variable: string, directive: string, reason: string, remedy: string): '' {
    this.#onMistake(new ConfigError(variablePlace(variable), '', directive, reason, remedy))
    return ''
  }
}
