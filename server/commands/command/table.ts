import { CommandCatalog, withKnownCommands, type CatalogEntry } from '../../access/acl/catalog.ts'
import type { Request } from '../../core/resp/request.ts'
import { InnerRequest } from './arguments.ts'
import type { Positions, TableSpec } from './facts.ts'

/** Most spellings of command names that are cached, so that the usual ones cost one lookup. */
const CACHED_SPELLINGS = 1_024

/** Longest name that is looked up, in bytes: an argument may be too long for a string. */
const LONGEST_NAME = 1_024

/** Commands within commands that are looked into for secrets. Whatever lies deeper is redacted. */
const DEEPEST_WRAPPING = 2

/** Stands in for a secret argument. */
export const REDACTED = '(redacted)'

/** A command within another's arguments. */
interface Inner<Spec extends TableSpec> {
  /** Undefined if this server has none of that name. */
  readonly command: Command<Spec> | undefined
  readonly request: Request
}

/** A command in the table, with its statistics. */
export class Command<Spec extends TableSpec = TableSpec> {
  readonly spec: Spec
  // Copies of the fields that every request reads. Specs have dozens of shapes, so that the runtime looks each field up by name once
  // a server has seen five commands.
  readonly name: string
  readonly arity: number
  readonly handler: Spec['handler']
  readonly forbidden: TableSpec['forbidden']
  readonly publishes: boolean
  readonly channels: TableSpec['channels']
  readonly hasLargeReply: boolean
  /** Every administrative command and every write is, unless its guards exempt it. */
  readonly isAudited: boolean
  /** The client needs permission for a second command too. */
  readonly actsForAnother: boolean
  /** Its reply shows channel data, so its permissions count when it answers, not only when it starts. */
  readonly reads: boolean
  readonly table: CommandTable<Spec>
  readonly acl: CatalogEntry
  readonly container: Command<Spec> | undefined
  readonly subcommands = new Map<string, Command<Spec>>()
  readonly isExec: boolean
  readonly noAuth: boolean
  readonly noMulti: boolean
  /** A pause of writes holds it. */
  readonly replicates: boolean
  /** It reads or changes data, which a client in MONITOR may not do. */
  readonly touchesData: boolean
  /** Arguments by which a cluster routes it. */
  readonly slots: Positions | undefined
  calls = 0
  /** Time spent on it. */
  microseconds = 0
  /** Calls by duration: index n counts those from 2^(n-1) to less than 2^n microseconds. */
  readonly histogram = new Float64Array(33)
  rejectedCalls = 0
  failedCalls = 0

  constructor(spec: Spec, table: CommandTable<Spec>, container: Command<Spec> | undefined) {
    this.spec = spec
    this.name = spec.name
    this.arity = spec.arity
    this.handler = spec.handler
    this.forbidden = spec.forbidden
    this.publishes = spec.publishes !== undefined
    this.channels = spec.channels
    this.hasLargeReply = spec.replySize === 'large'
    this.isAudited =
      !spec.isUnaudited && (spec.flags.includes('admin') || spec.flags.includes('write'))
    this.actsForAnother = spec.reveals !== undefined || spec.wraps?.runs === true
    this.reads = this.actsForAnother || ['subscribe', 'pattern'].includes(spec.channels?.kind ?? '')
    this.table = table
    this.acl =
      spec.authorizedAs === undefined
        ? table.catalog.get(spec.name)
        : { ...table.catalog.get(spec.authorizedAs), channels: spec.channels }
    this.container = container
    this.isExec = spec.name === 'exec'
    this.noAuth = spec.flags.includes('no_auth')
    this.noMulti = spec.flags.includes('no_multi')
    this.replicates = spec.mayReplicate === true || spec.flags.includes('write')
    this.touchesData = this.replicates || spec.flags.includes('readonly')
    this.slots = spec.shardChannels ?? spec.keys
  }

  /** Counts calls that took so long each. @param tracked In the histogram too (`latency-tracking`). */
  addTime(microseconds: number, tracked = true): void {
    this.microseconds += microseconds
    if (!tracked) return
    const slot = 32 - Math.clz32(microseconds)
    this.histogram[slot] = (this.histogram[slot] as number) + 1
  }

  /** CONFIG RESETSTAT. */
  resetStatistics(): void {
    this.calls = this.microseconds = this.rejectedCalls = this.failedCalls = 0
    this.histogram.fill(0)
  }

  /** Reports whether the arity allows `count` arguments, the name included. */
  accepts(count: number): boolean {
    const { arity } = this
    return arity >= 0 ? count === arity : count >= -arity
  }

  /** An argument as MONITOR and the slow log show it: secrets are redacted. */
  shown(request: Request, index: number): string {
    return this.#isSecret(request, index, 0) ? REDACTED : request.text(index)
  }

  /** The command that a request wraps, if it does. */
  innerOf(request: Request): Inner<Spec> | undefined {
    const at = this.spec.wraps?.at(request) ?? Infinity
    if (at >= request.count) return undefined
    return { command: this.table.find(request, at), request: new InnerRequest(request, at) }
  }

  #isSecret(request: Request, index: number, depth: number): boolean {
    const { secret } = this.spec
    if (typeof secret === 'number' ? index >= secret : secret?.(request, index)) return true
    const inner = this.innerOf(request)
    if (inner === undefined) return false
    const innerIndex = index - (request.count - inner.request.count)
    if (innerIndex <= 0) return false
    // Any argument of an unknown command may be a secret.
    if (inner.command === undefined || depth === DEEPEST_WRAPPING) return true
    return inner.command.#isSecret(inner.request, innerIndex, depth + 1)
  }
}

/** The name of a top-level command as a client wrote it. */
interface Spelling<Spec extends TableSpec> {
  readonly bytes: Buffer
  readonly command: Command<Spec>
}

/** All commands of this server, by name. */
export class CommandTable<Spec extends TableSpec = TableSpec> {
  /** Commands that ACL rules can name: these, and those of Redis that this server lacks. */
  readonly catalog: CommandCatalog
  readonly #byName = new Map<string, Command<Spec>>()
  readonly #bySpelling = new Map<string, Spelling<Spec>>()
  /** The last command found that has no subcommands, and how it was spelled. */
  #last: Spelling<Spec> | undefined

  /**
   * @param specs Containers before their subcommands.
   * @param renames Old and new names (`rename-command`); an empty new name removes the command. ACL rules and statistics
   *   keep the old name, as in Redis.
   * @throws Error Two specs have one name, or a subcommand has no container.
   */
  constructor(specs: readonly Spec[], renames: readonly (readonly string[])[] = []) {
    this.catalog = new CommandCatalog(withKnownCommands(specs))
    for (const spec of specs) {
      const bar = spec.name.indexOf('|')
      const container = bar < 0 ? undefined : this.#byName.get(spec.name.slice(0, bar))
      const command = new Command(spec, this, container)
      if (bar < 0) this.#byName.set(spec.name, command)
      else if (container) container.subcommands.set(spec.name.slice(bar + 1), command)
      else throw new Error(`Subcommand '${spec.name}' stands before its container`)
    }
    for (const [from = '', to = ''] of renames) this.#rename(from.toLowerCase(), to.toLowerCase())
    // A command that was renamed to hide it must not stay reachable through a newer one that does the same.
    for (const { name, authorizedAs, follows } of specs) {
      const other = authorizedAs ?? follows
      if (other !== undefined && !this.#byName.has(other)) this.#byName.delete(name)
    }
  }

  /** Number of top-level commands. */
  get size(): number {
    return this.#byName.size
  }

  /** Top-level commands in the order of the table. */
  commands(): IterableIterator<Command<Spec>> {
    return this.#byName.values()
  }

  /** All commands, each container followed by its subcommands. */
  *all(): IterableIterator<Command<Spec>> {
    for (const command of this.#byName.values()) {
      yield command
      yield* command.subcommands.values()
    }
  }

  /** Finds a command by its full name in any case: `publish`, `CLIENT|ID`. */
  named(fullName: string): Command<Spec> | undefined {
    const [name = '', subcommand, ...more] = fullName.toLowerCase().split('|')
    if (more.length > 0) return undefined
    const command = this.#byName.get(name)
    return subcommand === undefined ? command : command?.subcommands.get(subcommand)
  }

  /**
   * Finds the command that a request names, by its second word too if the first is a container. A container alone is
   * found itself: it fails by its arity.
   *
   * @param at Position of the command's name in the request.
   */
  find(request: Request, at = 0): Command<Spec> | undefined {
    // Mostly a request names the same command as the one before it: then no name has to be decoded.
    const last = this.#last
    if (last && request.equals(at, last.bytes)) return last.command
    if (request.length(at) > LONGEST_NAME) return undefined
    const spelling = this.#spelled(request.text(at))
    if (!spelling) return undefined
    const { command } = spelling
    if (command.subcommands.size === 0) {
      this.#last = spelling
      return command
    }
    if (request.count < at + 2) return command
    if (request.length(at + 1) > LONGEST_NAME) return undefined
    return command.subcommands.get(request.text(at + 1).toLowerCase())
  }

  /** Reports whether the first word of a request is a container. (`client|id` is a name in rules, but not on the wire.) */
  namesContainer(request: Request): boolean {
    if (request.length(0) > LONGEST_NAME) return false
    const command = this.#spelled(request.text(0))?.command
    return command !== undefined && command.subcommands.size > 0
  }

  #rename(from: string, to: string): void {
    const command = this.#byName.get(from)
    if (!command) return
    this.#byName.delete(from)
    if (to !== '') this.#byName.set(to, command)
  }

  #spelled(name: string): Spelling<Spec> | undefined {
    const known = this.#bySpelling.get(name)
    if (known) return known
    const command = this.#byName.get(name.toLowerCase())
    if (!command) return undefined
    // Not from the pool, of which each spelling would keep 8 kB.
    const spelling = { bytes: Buffer.alloc(name.length, name, 'latin1'), command }
    if (this.#bySpelling.size < CACHED_SPELLINGS) this.#bySpelling.set(name, spelling)
    return spelling
  }
}
