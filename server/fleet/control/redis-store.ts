import { createHash, randomBytes } from 'node:crypto'
import { errorPrefix } from '../../../shared/protocol/error-prefix.ts'
import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { ControlLine } from '../upstream/control-line.ts'
import {
  causeOf,
  isUnavailable,
  withRemedy,
  isDenied,
  itemsOf,
  textOf,
} from '../upstream/replies.ts'
import { replyOf } from '../upstream/reply-queue.ts'
import {
  decodeNode,
  encodeEntry,
  encodeNode,
  encodeRegister,
  problemOfEntry,
  readRegister,
  readRow,
  signedOfEntry,
  splitMessage,
  type LogRow,
  type Rejection,
} from './codec.ts'
import { controlNames } from './names.ts'
import type { Neighbors } from './membership/neighbors.ts'
import type { NodeRecord } from './membership/node.ts'
import type { Register } from './register.ts'
import type { Script } from '../upstream/script.ts'
import { COMMIT, CREATE, FORMAT, HEARTBEAT, LEAVE } from './scripts.ts'
import { NO_SIGNATURE, type Signature } from './signature.ts'
import type {
  CommitAnswer,
  CommitOrder,
  ControlStore,
  Heartbeat,
  LoggedEntry,
  LogTail,
  SeenNode,
  StoreFailure,
} from './store.ts'
import { decodeTombstone, encodeTombstone, TOMBSTONE_BYTES } from './membership/tombstone.ts'

/** Entries that are read at a time, and registers: a page is taken in one turn of the event loop. */
const LOG_PAGE = 100
const STATE_PAGE = 500

/** Attempts to read a state that is replaced meanwhile, and to commit over lines that change while they are verified. */
const ATTEMPTS = 5

/** Commits without an answer that are remembered. */
const MOST_UNKNOWN = 1_024

/** Errors that pass, and that the link reports. */
const PASSING = new Set(['LOADING', 'READONLY', 'MASTERDOWN', 'CLUSTERDOWN', 'TRYAGAIN'])
/** Errors that pass, and that an operator should know of. */
const BUSY = new Set(['BUSY', 'NOREPLICAS'])
/** Errors of an upstream that rejects writes, and so heartbeats, while Pub/Sub still works. */
const WRITES_BLOCKED = new Set(['MISCONF', 'NOREPLICAS'])

/** Commands that the user of the gateways needs for the control plane. */
const GRANTS =
  '+eval +evalsha +time +hget +hmget +hset +hdel +hlen +hgetall +hscan +xadd +xrange +xrevrange +publish +spublish +wait'

const LOST: StoreFailure = { state: 'failed', problem: undefined }

/** The namespace at the upstream, and how a gateway writes there. */
export interface RedisStoreOptions {
  readonly line: Pick<ControlLine, 'ask' | 'script' | 'publishCommand'>
  readonly namespace: string
  readonly signature: Signature
  /** The user of the line, for advice. */
  readonly user: string
  /** Reports whether a namespace that does not exist may be created. By default it may. */
  readonly mayCreate?: () => boolean
  /** Without it, a namespace is created beside any other. */
  readonly neighbors?: Neighbors
}

/** The keys of a namespace at a Redis or Valkey. */
export class RedisStore implements ControlStore {
  readonly rejected = new Map<Rejection, number>()
  durabilityProblem: string | undefined
  readonly #options: RedisStoreOptions
  readonly #keys: readonly string[]
  readonly #channel: string
  /** Entries whose commit was not answered. */
  readonly #unknown = new Set<string>()
  /** Of {@link findForged}. */
  #cursor = '0'

  constructor(options: RedisStoreOptions) {
    this.#options = options
    const tag = `{respcast:${options.namespace}}`
    this.#keys = ['log', 'state', 'nodes'].map((name) => `${tag}:${name}`)
    this.#channel = `${tag}:ctl`
  }

  async commit(order: CommitOrder): Promise<CommitAnswer> {
    const { entry } = order
    const body = encodeEntry(entry)
    const problem = problemOfEntry(entry, body)
    if (problem !== undefined) return { state: 'refused', problem }
    const answer = await this.#commit(order, body)
    this.#unknown.delete(entry.uuid)
    if (answer.state === 'unknown') {
      this.#unknown.add(entry.uuid)
      for (const oldest of this.#unknown) {
        if (this.#unknown.size <= MOST_UNKNOWN) break
        this.#unknown.delete(oldest)
      }
    }
    return answer
  }

  async #commit({ entry, mode, replaces }: CommitOrder, body: string): Promise<CommitAnswer> {
    const { namespace, signature, line } = this.#options
    const written = entry.registers.map((register) => ({
      register,
      content: encodeRegister(namespace, signature, register).content,
    }))
    const head = [
      mode,
      line.publishCommand,
      this.#channel,
      entry.uuid,
      signature.sign(signedOfEntry(namespace, body)),
      body,
      this.#unknown.has(entry.uuid) ? 'retry' : '',
      signature === NO_SIGNATURE ? '' : 'verify',
    ]
    /** What has been found out about stored lines, by key. */
    const known = new Map<string, string>()
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const registers = written.flatMap(({ register: { key, version, uuid }, content }) => [
        key,
        `${version}`,
        uuid,
        content,
        known.get(key) ?? '',
        `${replaces?.get(key) ?? version - 1}`,
      ])
      const reply = await this.#run(COMMIT, [...head, ...registers])
      if (!Array.isArray(reply)) {
        const problem = this.#problemOf(reply)
        return problem === undefined || isBusy(reply)
          ? { state: 'unknown' }
          : { state: 'refused', problem }
      }
      const [state, second, third] = reply as readonly RespValue[]
      switch (textOf(state)) {
        case 'committed':
          return { state: 'committed', id: textOf(second), nodes: nodesOf(third) }
        case 'conflict':
          return { state: 'conflict', keys: textsOf(second) }
        case 'format':
          return { state: 'refused', problem: this.#formatProblem(textOf(second)) }
        case 'missing':
          return { state: 'refused', problem: this.#missingProblem() }
        default:
          this.#verify(textsOf(second), known)
      }
    }
    return mode === 'edit'
      ? { state: 'conflict', keys: entry.registers.map(({ key }) => key) }
      : { state: 'unknown' }
  }

  /** Finds out which lines of the state stand in the way rightly: not those that nobody signed. */
  #verify(pairs: readonly string[], known: Map<string, string>): void {
    const { namespace, signature } = this.#options
    for (let at = 0; at + 1 < pairs.length; at += 2) {
      const [key = '', line = ''] = pairs.slice(at, at + 2)
      const isValid = typeof readRegister(namespace, signature, key, line) !== 'string'
      const sha = createHash('sha1').update(line, 'latin1').digest('hex')
      known.set(key, `${isValid ? '+' : '-'}${sha}`)
    }
  }

  async heartbeat(
    record: NodeRecord,
    leaseMs: number,
    replaces: readonly string[] = [],
  ): Promise<Heartbeat | StoreFailure> {
    const { namespace, signature } = this.#options
    const { id, number } = record
    const args = [id, `${number}`, `${leaseMs}`, encodeNode(record), ...replaces]
    const reply = await this.#run(HEARTBEAT, args)
    if (!Array.isArray(reply)) return { state: 'failed', problem: this.#problemOf(reply) }
    const [state, second, timeMs, last, epoch, nodes, tombstones, lastStopMs] =
      reply as readonly RespValue[]
    switch (textOf(state)) {
      case 'beat':
        this.#options.neighbors?.joined()
        return {
          number: Number(textOf(second)),
          timeMs: Number(textOf(timeMs)),
          last: textOf(last),
          epoch: textOf(epoch),
          nodes: nodesOf(nodes),
          lastStopMs: Number(textOf(lastStopMs)),
          stopped: textsOf(tombstones).flatMap(
            (text) => decodeTombstone(namespace, signature, text) ?? [],
          ),
        }
      case 'format':
        return { state: 'failed', problem: this.#formatProblem(textOf(second)) }
      case 'missing':
        return { state: 'failed', problem: this.#missingProblem() }
      default: {
        const problem = `upstream-namespace: '${this.#options.namespace}' has reached the maximum number of gateways: use another namespace`
        return { state: 'failed', problem }
      }
    }
  }

  async leave(id: string): Promise<void> {
    const { line, namespace, signature } = this.#options
    const tombstone = encodeTombstone(namespace, signature, id)
    // The message ends waits that are in flight, even if the upstream rejects writes. The stored copy is for gateways that miss it.
    await Promise.all([
      this.#call(LEAVE, false, [id, tombstone]),
      this.#ask(line.publishCommand, controlNames(namespace).questions, tombstone),
    ])
  }

  readTombstone(payload: Buffer): string | undefined {
    const { namespace, signature } = this.#options
    if (payload.length > TOMBSTONE_BYTES) return undefined
    return decodeTombstone(namespace, signature, payload.toString('latin1'))
  }

  async forget(keys: readonly string[]): Promise<void> {
    await this.#ask('HDEL', this.#state, ...keys)
  }

  async readLog(after: string, uuid: string): Promise<LogTail | StoreFailure> {
    const before = await this.#namespace()
    if (before.state === 'failed') return before
    // Nothing follows the last entry, though the log was trimmed to nothing.
    const withoutEntry: LogTail =
      before.last === after && before.lastUuid === uuid
        ? { state: 'whole', entries: [], last: after, lastUuid: uuid }
        : { state: 'gone' }
    const entries: LoggedEntry[] = []
    /** The next entry that is taken follows one of these: the last that was, or one since that was not. */
    const reached = new Set([after])
    let [last, lastUuid] = [after, uuid]
    let hasLast = before.last === after
    let from = after === '' ? '-' : after
    let isFirst = after !== ''
    for (;;) {
      const page = await this.#ask('XRANGE', this.#log, from, '+', 'COUNT', `${LOG_PAGE}`)
      if (!Array.isArray(page)) return { state: 'failed', problem: this.#problemOf(page) }
      const rows = (page as readonly RespValue[]).map(rowOf)
      for (const row of rows) {
        if (isFirst) {
          isFirst = false
          if (row.id !== after || row.uuid !== uuid) return withoutEntry
          continue
        }
        const read = this.#read(row)
        if (read !== undefined) {
          if (!reached.has(read.previous)) return { state: 'gone' }
          reached.clear()
          entries.push(read)
        }
        reached.add(row.id)
        last = row.id
        lastUuid = row.uuid
        hasLast ||= row.id === before.last
      }
      if (rows.length < LOG_PAGE) break
      from = `(${last}`
    }
    if (isFirst) return withoutEntry
    if (!hasLast) return { state: 'gone' }
    return { state: 'whole', entries, last, lastUuid }
  }

  async readState(
    take: Parameters<ControlStore['readState']>[0],
  ): ReturnType<ControlStore['readState']> {
    const { namespace, signature } = this.#options
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const before = await this.#namespace()
      if (before.state === 'failed') return before
      const seen = new Set<string>()
      const rejections = new Map<string, Rejection>()
      let cursor = '0'
      let reading = this.#scan(cursor)
      do {
        const reply = await reading
        if (!Array.isArray(reply)) return { state: 'failed', problem: this.#problemOf(reply) }
        const [next, page] = reply as readonly RespValue[]
        cursor = textOf(next)
        // The upstream looks for the next page while this one is taken.
        if (cursor !== '0') reading = this.#scan(cursor)
        const fields = itemsOf(page)
        const registers: Register[] = []
        for (let at = 0; at + 1 < fields.length; at += 2) {
          const key = textOf(fields[at])
          seen.add(key)
          if (!key.includes(':')) continue
          const read = readRegister(namespace, signature, key, lineOf(fields[at + 1]))
          if (typeof read === 'string') rejections.set(key, read)
          else {
            rejections.delete(key)
            registers.push(read)
          }
        }
        await take(registers)
      } while (cursor !== '0')
      const after = await this.#namespace()
      if (after.state === 'failed') return after
      // Registers are never removed: fewer than there were means that the scan went on at another node.
      if (after.epoch !== before.epoch || seen.size < before.fields) continue
      for (const rejection of rejections.values()) this.#reject(rejection)
      const { epoch, last, lastUuid } = before
      return { state: 'read', epoch, last, lastUuid }
    }
    return LOST
  }

  async findForged(count: number): Promise<readonly string[]> {
    const { namespace, signature } = this.#options
    if (signature === NO_SIGNATURE) return []
    const reply = await this.#scan(this.#cursor, count)
    if (!Array.isArray(reply)) return []
    const [next, page] = reply as readonly RespValue[]
    this.#cursor = textOf(next)
    const fields = textsOf(page)
    return fields.filter(
      (key, at) =>
        at % 2 === 0 &&
        key.includes(':') &&
        typeof readRegister(namespace, signature, key, fields[at + 1] ?? '') === 'string',
    )
  }

  #scan(cursor: string, count = STATE_PAGE): Promise<RespValue | undefined> {
    return this.#ask('HSCAN', this.#state, cursor, 'COUNT', `${count}`)
  }

  async makeDurable(kind: { readonly replicas: number } | 'aof', waitMs: number): Promise<boolean> {
    // 0 would wait for ever.
    const limit = `${Math.max(1, Math.ceil(waitMs))}`
    const reply =
      kind === 'aof'
        ? await this.#ask('WAITAOF', '1', '0', limit)
        : await this.#ask('WAIT', `${kind.replicas}`, limit)
    if (reply === undefined) return false
    this.durabilityProblem = isError(reply)
      ? this.#durabilityProblem(kind === 'aof', reply.message)
      : undefined
    if (kind !== 'aof') return typeof reply === 'number' && reply >= kind.replicas
    const [local] = itemsOf(reply)
    return typeof local === 'number' && local >= 1
  }

  readMessage(payload: Buffer): LoggedEntry | undefined {
    const row = splitMessage(payload)
    if (row !== undefined) return this.#read(row)
    this.#reject('broken')
    return undefined
  }

  get #log(): string {
    return this.#keys[0] as string
  }

  get #state(): string {
    return this.#keys[1] as string
  }

  #read(row: LogRow & { readonly uuid?: string }): LoggedEntry | undefined {
    const read = readRow(this.#options.namespace, this.#options.signature, row)
    const isOther =
      typeof read !== 'string' && row.uuid !== undefined && row.uuid !== read.entry.uuid
    if (typeof read !== 'string' && !isOther) return read
    this.#reject(typeof read === 'string' ? read : 'broken')
    return undefined
  }

  #reject(rejection: Rejection): void {
    this.rejected.set(rejection, (this.rejected.get(rejection) ?? 0) + 1)
  }

  async #namespace(): Promise<
    | {
        readonly state: 'read'
        readonly epoch: string
        readonly last: string
        readonly lastUuid: string
        /** Of the state. */
        readonly fields: number
      }
    | StoreFailure
  > {
    const counting = this.#ask('HLEN', this.#state)
    const reply = await this.#ask('HMGET', this.#state, 'format', 'epoch', 'last', 'last-uuid')
    const count = await counting
    if (!Array.isArray(reply) || typeof count !== 'number') {
      return { state: 'failed', problem: this.#problemOf(Array.isArray(reply) ? count : reply) }
    }
    const [format, epoch, last, lastUuid] = reply as readonly RespValue[]
    const found = textOf(format)
    if (found !== '' && found !== FORMAT) {
      return { state: 'failed', problem: this.#formatProblem(found) }
    }
    return {
      state: 'read',
      epoch: textOf(epoch),
      last: textOf(last),
      lastUuid: textOf(lastUuid),
      fields: count,
    }
  }

  /** Runs a script, whose arguments are byte strings. The namespace is created if that is allowed. */
  #run(script: Script, args: readonly string[]): Promise<RespValue | undefined> {
    const { neighbors } = this.#options
    const mayCreate = this.#options.mayCreate?.() !== false
    return mayCreate && neighbors?.mustCheck
      ? this.#runChecked(script, args, neighbors)
      : this.#call(script, mayCreate, args)
  }

  async #runChecked(
    script: Script,
    args: readonly string[],
    neighbors: Neighbors,
  ): Promise<RespValue | undefined> {
    const reply = await this.#call(script, false, args)
    if (textOf(itemsOf(reply)[0]) !== 'missing' || neighbors.problem !== undefined) return reply
    const { namespaces, isSettled } = await neighbors.find()
    const others = namespaces.flatMap((name) => [name, databaseOf(name), controlNames(name).state])
    const own = databaseOf(this.#options.namespace)
    const outcome = await this.#call(CREATE, isSettled, [own, ...others])
    const [state, neighbor = ''] = textsOf(outcome)
    switch (state) {
      case 'exists':
        return this.#call(script, false, args)
      case 'beside':
        neighbors.reject(neighbor)
        return reply
      case 'missing':
        // Undecided: the caller tries again, as after a lost reply.
        return undefined
      default:
        return outcome
    }
  }

  #call(
    script: Script,
    mayCreate: boolean,
    args: readonly string[],
  ): Promise<RespValue | undefined> {
    const { line } = this.#options
    const epoch = mayCreate ? randomBytes(8).toString('hex') : ''
    return replyOf((reply) => line.script(reply, script, this.#keys, [FORMAT, epoch, ...args]))
  }

  /** @returns Undefined if there is no answer. */
  #ask(...args: readonly string[]): Promise<RespValue | undefined> {
    return replyOf((reply) => this.#options.line.ask(reply, ...args))
  }

  /** @returns A sentence about a reply that is none of the expected; undefined where the link reports it. */
  #problemOf(reply: RespValue | undefined): string | undefined {
    if (reply === undefined) return undefined
    if (!isError(reply)) return 'upstream: unexpected reply to a control plane command'
    const { message } = reply
    if (PASSING.has(errorPrefix(message))) return undefined
    if (!isDenied(message)) return explainRejection(message)
    const { user, namespace } = this.#options
    const tag = `{respcast:${namespace}}:*`
    // A server that does not know a command cannot grant it.
    const needed = this.#options.line.publishCommand === 'SPUBLISH' ? `${GRANTS} +asking` : GRANTS
    const grants = message.includes('waitaof') ? `${needed} +waitaof` : needed
    return `upstream-user: '${user}' lacks permissions that the control plane requires (${message}). On the upstream, run: ACL SETUSER ${user} ~${tag} &${tag} ${grants}`
  }

  #durabilityProblem(isAof: boolean, message: string): string | undefined {
    if (!isUnavailable(message) && !message.includes('appendonly')) {
      return this.#problemOf({ type: 'error', message })
    }
    if (!isAof) {
      return `upstream-durability: the upstream lacks WAIT, so it cannot confirm replication (${message}): remove this directive`
    }
    return (
      `upstream-durability: the upstream cannot confirm writes to its append-only file (${message}): ` +
      "set 'appendonly yes' there (requires Redis 7.2 or later, or Valkey), or use 'replicas <n>'"
    )
  }

  #missingProblem(): string {
    const besideAnother = this.#options.neighbors?.problem
    if (besideAnother !== undefined) return besideAnother
    return (
      `upstream-create-namespace: the namespace '${this.#options.namespace}' does not exist at the upstream, and this gateway has no stored ` +
      "state to restore it from. Start a gateway that has stored state, or set 'upstream-create-namespace yes' to start without earlier revocations. " +
      'An application that embeds Respcast creates it only once its HTTP server listens'
    )
  }

  #formatProblem(format: string): string {
    const { namespace } = this.#options
    if (Number(format) < Number(FORMAT)) {
      return `upstream-namespace: '${namespace}' was written by an older version (format ${format}): use another namespace`
    }
    return `upstream-namespace: '${namespace}' was written by an unknown version (format ${format}): upgrade this gateway, or use another namespace`
  }
}

/** Explains an error that is not about permissions. */
function explainRejection(message: string): string {
  const cause = causeOf(message)
  const problem = withRemedy(`upstream: a control plane command was rejected (${cause})`, message)
  if (isUnavailable(message)) return `${problem}. For Pub/Sub only, set 'upstream-control no'`
  if (!WRITES_BLOCKED.has(errorPrefix(message))) return problem
  return `${problem}. Delivery stops when the lease expires, unless 'upstream-control-loss open' is set`
}

/** See `namespaceOf`. */
function databaseOf(namespace: string): string {
  return namespace.split('/')[1] ?? '0'
}

function isBusy(reply: RespValue | undefined): boolean {
  return reply !== undefined && isError(reply) && BUSY.has(errorPrefix(reply.message))
}

function textsOf(value: RespValue | undefined): string[] {
  return itemsOf(value).map(textOf)
}

/** Gateways as scripts answer them: id, number, ms left of the lease, record, and so on. */
function nodesOf(value: RespValue | undefined): SeenNode[] {
  const texts = textsOf(value)
  const nodes: SeenNode[] = []
  for (let at = 0; at + 3 < texts.length; at += 4) {
    const [id = '', number = '', left = '', record = ''] = texts.slice(at, at + 4)
    nodes.push({ record: decodeNode(id, Number(number), record), leaseLeftMs: Number(left) })
  }
  return nodes
}

/** An entry of XRANGE. What is missing is empty, and is found broken later. */
function rowOf(value: RespValue): LogRow & { readonly uuid: string } {
  const [id, fields] = itemsOf(value)
  const texts = textsOf(fields)
  const of = (name: string): string => {
    for (let at = 0; at + 1 < texts.length; at += 2)
      if (texts[at] === name) return texts[at + 1] ?? ''
    return ''
  }
  return {
    id: textOf(id),
    uuid: of('uuid'),
    previous: of('previous'),
    mac: of('mac'),
    body: of('body'),
  }
}

/** As `textOf`, but several times faster for the long lines of a large state. */
function lineOf(value: RespValue | undefined): string {
  if (!(value instanceof Uint8Array)) return textOf(value)
  return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')
}
