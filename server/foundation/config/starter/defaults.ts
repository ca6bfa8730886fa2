import { MIN_SECRET_BYTES } from '../../../../shared/token/secret.ts'
import type { DirectiveName } from '../directives.ts'
import { variablePlace, type Environment, type OnMistake } from '../environment.ts'
import type { SourceKind, Statement } from '../parse.ts'
import type { Settings } from '../settings.ts'
import { Variables } from './variables.ts'

/** The `iss` and `aud` of the tokens of `respcast/backend`, unless a variable names others. */
export const OWN_ISSUER = 'respcast'

/** Those tokens live 15 minutes. A revocation is kept for `jwt-max-lifetime`, so an hour sustains 69 a second, and a day only 2.9. */
export const OWN_MAX_LIFETIME = '3600'

const OTHER_KEYS = [
  'jwt-secret',
  'jwt-secret-file',
  'jwt-public-key-file',
  'jwt-jwks-file',
  'jwt-jwks-url',
] as const

/** Collects statements for the directives that a configuration leaves open. */
export class Defaults {
  readonly statements: Statement[] = []
  readonly variables: Variables
  readonly #given: Settings
  readonly #source: Pick<Statement, 'kind' | 'where'>

  constructor(
    given: Settings,
    env: Environment,
    onMistake: OnMistake,
    kind: SourceKind,
    where: string,
  ) {
    this.variables = new Variables(env, onMistake)
    this.#given = given
    this.#source = { kind, where }
  }

  /** The default issuer has no key, and could use a secret. */
  get lacksKey(): boolean {
    return (
      !this.isSet(...OTHER_KEYS) &&
      this.#given.list('jwt-algorithms').every((name) => name.startsWith('HS'))
    )
  }

  isSet(...names: readonly DirectiveName[]): boolean {
    return names.some((name) => this.#given.source(name).kind !== 'default')
  }

  add(name: DirectiveName, words: readonly string[], variable?: string): void {
    this.statements.push({
      name,
      words,
      hashes: [],
      text: [name, ...words].join(' '),
      ...this.#source,
      ...(variable && { where: variablePlace(variable) }),
    })
  }

  set(values: Partial<Record<DirectiveName, string>>): void {
    for (const [name, value] of Object.entries(values) as [DirectiveName, string][])
      if (!this.isSet(name)) this.add(name, value.split(' '))
  }

  read(name: DirectiveName, variable: string, valueOf = () => this.variables.text(variable)): void {
    const value = this.isSet(name) ? '' : valueOf()
    if (value !== '') this.add(name, [value], variable)
  }

  readIssuer(): void {
    const issuer = this.isSet('jwt-issuer')
      ? this.#given.text('jwt-issuer')
      : this.variables.text('RESPCAST_JWT_ISSUER')
    this.set({ 'jwt-issuer': OWN_ISSUER, 'jwt-audience': OWN_ISSUER })
    if ((issuer || OWN_ISSUER) === OWN_ISSUER) this.set({ 'jwt-max-lifetime': OWN_MAX_LIFETIME })
    this.read('jwt-issuer', 'RESPCAST_JWT_ISSUER', () => issuer)
    this.read('jwt-audience', 'RESPCAST_JWT_AUDIENCE')
  }

  readSecret(): void {
    this.read('jwt-secret', 'RESPCAST_JWT_SECRET', () =>
      this.variables.secret('RESPCAST_JWT_SECRET', 'jwt-secret', MIN_SECRET_BYTES),
    )
  }
}
