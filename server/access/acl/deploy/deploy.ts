import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { Edit, Namespace } from '../../../fleet/control/part.ts'
import { rulesOf } from '../describe.ts'
import { ABSENT, digestOf, type LocalConfig } from '../local-config.ts'
import {
  declarationKey,
  declaredNames,
  readDeclaration,
  writeDeclaration,
  type Declaration,
} from './declaration.ts'

/** Gateways that outlive a new one's start by this long are not being replaced. A platform may keep an old instance until its WebSockets end. */
const DEPLOY_MS = 7_200_000

/** The digest of a configuration that defines no users, and takes those of the fleet. */
const NO_USERS = 'none'

/**
 * What becomes of a user of this configuration. `adopt` records it as the baseline for later deploys. `wait` applies it when no gateway
 * with other users is left, because only that tells a rollback from an old instance that restarts in mid-deploy.
 */
type Step = 'keep' | 'adopt' | 'apply' | 'wait'

interface DeployParts {
  readonly config: LocalConfig
  readonly settings: Settings
  readonly namespace: Namespace
  readonly keyOf: (name: string) => string
  /** The rules of a shared user. */
  readonly sharedRules: (name: string) => string | undefined
}

/** Applies the users of a gateway that starts on a new disk. It recognizes an edit by the declarations in the upstream. */
export class Deploy {
  /** Of all configured users, for the registry of gateways. */
  readonly digest: string
  readonly #parts: DeployParts
  /** The configured users at the start, before any save. */
  readonly #rules: ReadonlyMap<string, string>
  readonly #isDefaultOpen: boolean
  readonly #applied = new Set<string>()
  #waiting: readonly string[] = []

  constructor(parts: DeployParts) {
    const { config } = parts
    this.#parts = parts
    const users = [...config.names()].toSorted().flatMap((name) => config.get(name) ?? [])
    this.#rules = new Map(users.map((user) => [user.name, rulesOf(user)]))
    this.#isDefaultOpen = users.some(
      (user) => user.name === 'default' && user.enabled && user.noPassword,
    )
    const hasUsers = !config.isJob && users.length > Number(this.#isDefaultOpen)
    this.digest = hasUsers ? digestOf([...this.#rules].join('\n')) : NO_USERS
  }

  /** The users that wait for the other gateways to stop. */
  get waiting(): readonly string[] {
    return this.#waiting
  }

  /** This is the first sync of a configuration with users. */
  get isNew(): boolean {
    const { isOwner, sinceMs } = this.#parts.config
    return isOwner && sinceMs === undefined && this.digest !== NO_USERS
  }

  /** The users that were applied since the last call. */
  takeApplied(): string[] {
    const names = [...this.#applied].toSorted()
    this.#applied.clear()
    return names
  }

  /** The edits to commit before this gateway serves, including those that its own disk has revealed. */
  atJoin(): Edit[] {
    const { config, namespace, settings } = this.#parts
    const edits = [...config.edited].flatMap((name) => this.#apply(name))
    if (!config.isOwner || this.digest === NO_USERS) return edits
    const skipped = new Set([...config.edited, ...settings.list('upstream-local-users')])
    const waiting: string[] = []
    for (const name of new Set([...this.#rules.keys(), ...declaredNames(namespace)])) {
      const step = skipped.has(name) ? 'keep' : this.#stepOf(name)
      if (step === 'wait') waiting.push(name)
      if (step === 'apply' && this.isNew) edits.push(...this.#apply(name))
      if (step === 'adopt' && this.isNew)
        edits.push(...this.#declare(name).map((edit) => ({ ...edit, isSeed: true })))
    }
    this.#waiting = waiting.toSorted()
    return [...edits, ...this.due()]
  }

  /** The edits that have waited long enough. Any later change of a user wins. */
  due(): Edit[] {
    const { config, namespace, keyOf } = this.#parts
    const { sinceMs = Infinity } = config
    if (namespace.nowMs() > sinceMs + DEPLOY_MS) this.cancel()
    this.#waiting = this.#waiting.filter(
      (name) =>
        this.#stepOf(name) === 'wait' &&
        [keyOf(name), declarationKey(name)].every((key) => namespace.versionOf(key) <= sinceMs),
    )
    const isComplete = namespace
      .peers()
      .every(({ digests }) => digests.users === this.digest || digests.users === NO_USERS)
    return isComplete ? this.#waiting.flatMap((name) => this.#apply(name)) : []
  }

  /** Reports whether the latest configuration has removed a user. */
  hasRemoved(name: string): boolean {
    return readDeclaration(this.#parts.namespace, name)?.declared[0] === ABSENT
  }

  cancel(): void {
    this.#waiting = []
  }

  /** Records that a command sets these rules, so that a saved copy of them is never taken for an edit. */
  commanded(name: string, rules: string): Edit[] {
    const known = readDeclaration(this.#parts.namespace, name)
    const digest = digestOf(rules)
    if (known === undefined || known.declared[0] === digest || known.commanded.includes(digest))
      return []
    return writeDeclaration(name, { ...known, commanded: [digest, ...known.commanded] })
  }

  #stepOf(name: string): Step {
    const { config, settings, sharedRules } = this.#parts
    const own = digestOfRules(this.#rules.get(name))
    const known = this.#declarationOf(name)
    if (known === undefined) return own === ABSENT ? 'keep' : 'adopt'
    const [current] = known.declared
    const mayBeSaved = config.source === 'aclfile' || settings.source('user').kind === 'file'
    if (own === current || (mayBeSaved && known.commanded.includes(own))) return 'keep'
    // Each gateway may have its own requirepass, which is in effect there meanwhile.
    if (name === 'default') return this.#isDefaultOpen ? 'keep' : 'wait'
    const exists = sharedRules(name) !== undefined
    if (own === ABSENT) return exists && known.source === config.source ? 'wait' : 'keep'
    if (!known.declared.includes(own)) return 'apply'
    if (current !== ABSENT) return exists ? 'wait' : 'keep'
    // Without its ceiling this gateway would never be ready, so the others would never be stopped.
    return !exists && issuersOf(settings).some(({ ceiling }) => ceiling === name) ? 'apply' : 'wait'
  }

  /** Data stored by earlier releases has no declarations. There, a seed that no command has changed is the configured definition. */
  #declarationOf(name: string): Declaration | undefined {
    const { namespace, keyOf, sharedRules } = this.#parts
    const stored = readDeclaration(namespace, name)
    const seed = namespace.versionOf(keyOf(name)) === 1 ? sharedRules(name) : undefined
    if (stored || seed === undefined || seed === this.#rules.get(name)) return stored
    return { source: '', declared: [digestOf(seed)], commanded: [] }
  }

  #apply(name: string): Edit[] {
    this.#applied.add(name)
    return [{ key: this.#parts.keyOf(name), value: this.#rules.get(name) }, ...this.#declare(name)]
  }

  #declare(name: string): Edit[] {
    const { declared = [], commanded = [] } = this.#declarationOf(name) ?? {}
    return writeDeclaration(name, {
      source: this.#parts.config.source,
      declared: [digestOfRules(this.#rules.get(name)), ...declared],
      commanded,
    })
  }
}

function digestOfRules(rules: string | undefined): string {
  return rules === undefined ? ABSENT : digestOf(rules)
}
