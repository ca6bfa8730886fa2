import { SKIPPED } from '../../../shared/protocol/try.ts'
import { INTERNAL_ERROR } from '../../../shared/protocol/texts.ts'
import { execDenialText } from '../../access/acl/authorize.ts'
import type { Client } from '../../access/client/client.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { ReplyWriter, type ErrorLine } from '../../core/resp/reply-writer.ts'
import type { Gate } from '../../core/delivery/gates.ts'
import type { Request } from '../../core/resp/request.ts'
import type { Reviews } from '../../access/token/session/reviews.ts'
import { crossesSlots, CROSS_SLOT } from './cluster/slots.ts'
import type { CommandContext, CommandSpec, Completion, QueuedCommand, Services } from './context.ts'
import { afterwards, Deferred, type Later } from './deferred.ts'
import { logDenial } from './denials.ts'
import {
  NO_AUTH,
  NOT_IN_MULTI,
  MONITORS_ONLY_WATCH,
  onlySubscriberCommands,
  type Refusal,
  TOKEN_IN_MULTI,
  tooManyQueued,
  unknownCommand,
  unknownSubcommand,
  wrongArity,
} from './error-texts.ts'
import { Auditor, type EndAudit } from './guards/audit.ts'
import { countGuestHistory, guestHistoryError } from './guards/guest-history.ts'
import { askHook, callsHook, hookErrorInMulti, hookOf } from './guards/hook.ts'
import { HookedSenders } from './guards/hooked-senders.ts'
import { namesError } from './guards/names.ts'
import { denialOf, permissionError } from './guards/permissions.ts'
import { enterPipeline } from './guards/pipeline.ts'
import { chargeSubscriptions } from './guards/subscriptions.ts'
import { triedRequest } from './guards/try.ts'
import { memoryError } from './guards/upstream-memory.ts'
import { untilAnswered, untilClosed, untilRoom } from './guards/waits.ts'
import { prepare } from './prepare.ts'
import type { PreparedTransaction } from './prepared.ts'
import { hasId, PublishRequest } from './pubsub/publish-request.ts'
import { sliceOf } from './slices.ts'
import { Stopwatch } from './stopwatch.ts'
import type { Command } from './table.ts'
import { Transaction } from './transaction.ts'

/** A reply of so many bytes, as a power of two, is as much work as a command is at least. */
const REPLY_WORK_BITS = 10

/** The context that all commands share, since one command runs at a time. */
class SharedContext implements CommandContext {
  /** Set before each use. */
  client!: Client
  command!: Command<CommandSpec>
  readonly reply: ReplyWriter
  readonly server: Services
  inTransaction = false
  repliedByPush = false
  nextSlice: CommandContext['nextSlice'] = undefined
  prepared: PreparedTransaction | undefined = undefined
  readonly laterReply: ReplyWriter
  readonly runTransaction: CommandContext['runTransaction']

  constructor(
    reply: ReplyWriter,
    laterReply: ReplyWriter,
    server: Services,
    runTransaction: CommandContext['runTransaction'],
  ) {
    this.reply = reply
    this.laterReply = laterReply
    this.server = server
    this.runTransaction = runTransaction
  }
}

/** The reply of a command of EXEC that waits for the disk. */
interface AwaitedReply {
  /** Its place among the replies that are there. */
  readonly mark: number
  readonly later: Promise<Completion>
  /** CLIENT REPLY drops it. */
  readonly isSilent: boolean
}

/**
 * Passes requests to their commands. The checks are in the order of Redis, except that the login comes first, as in Valkey
 * 9.1: without one, a client does not learn which commands exist.
 */
export class Dispatcher {
  readonly #services: Services
  readonly #reply: ReplyWriter
  readonly #context: SharedContext
  readonly #stopwatch: Stopwatch
  readonly #reviews: Reviews
  readonly #auditor: Auditor
  readonly #hooked: HookedSenders
  #lastErrorCode = ''
  /** Errors of the current reply that are no longer charged to a command, since one has ended. */
  #chargedErrors = 0
  /** The reply of EXEC has grown beyond what the client's output may hold. */
  #isOverLimit = false
  /** The current reply is, or contains, that of a command with a large one. */
  #isLargeReply = false
  /** A command runs: no other may before it is over. */
  #isRunning = false
  /** The place that was kept for the reply of the command that runs, if any. */
  #place: Gate | undefined

  constructor(services: Services) {
    this.#services = services
    this.#stopwatch = new Stopwatch(services)
    this.#reviews = services.tokens.reviews
    this.#auditor = new Auditor(services)
    this.#hooked = new HookedSenders(services)
    const countError = (code: string): void => {
      this.#lastErrorCode = code
      services.counters.countError(code)
    }
    this.#reply = new ReplyWriter(countError)
    this.#context = new SharedContext(this.#reply, new ReplyWriter(countError), services, (queue) =>
      this.#runTransaction(queue),
    )
  }

  /**
   * Executes one request and puts its reply in the client's output.
   *
   * @returns Undefined when it is done; a promise when the reply has to wait. The client executes nothing until that is
   *   settled, and it never rejects.
   */
  execute(client: Client, request: Request): Promise<void> | undefined {
    if (this.#reviews.isUnderWay && !this.#isOpenAfterReviews(client)) return undefined
    client.commands++
    this.#begin(client)
    const command = this.#services.table.find(request)
    client.rates?.countCommand(command, request, this.#services.clock.monotonicMs())
    return this.#settle(client, this.#dispatch(client, command, request))
  }

  /** No command is judged by permissions that were changed before it. @returns False if the change has closed the client. */
  #isOpenAfterReviews(client: Client): boolean {
    this.#reviews.catchUp(client)
    return !client.closed
  }

  /** Starts to count time for the commands that follow, when bytes have come. */
  startBatch(nowMs: number): void {
    this.#stopwatch.start(nowMs)
  }

  /** The completion of a {@link Deferred} runs within the event that brings it; its client goes on after that event. */
  #settle(client: Client, waiting: Later<Completion> | undefined): Promise<void> | undefined {
    this.#finish(client, waiting !== undefined)
    return waiting && this.#completeLater(client, waiting)
  }

  /** Apart from its caller, as {@link #resumeLater} is: a function that contains a closure allocates its scope at every call. */
  #completeLater(client: Client, waiting: Later<Completion>): Promise<void> {
    if (!(waiting instanceof Deferred)) {
      return waiting.then((completion) => this.#complete(client, completion))
    }
    return new Promise((resolve, reject) => {
      waiting.whenSettled((completion) => {
        try {
          resolve(this.#complete(client, completion))
        } catch (error) {
          // Whoever brings it is not concerned.
          reject(error)
        }
      })
    })
  }

  /** @throws RespcastError A completion came within another command. */
  #complete(client: Client, completion: Completion): Promise<void> | undefined {
    if (this.#isRunning && !client.closed) {
      throw new RespcastError(
        'ERR_NESTED_COMMAND',
        'a command completed while another command was running',
      )
    }
    if (!this.#isOpenAfterReviews(client) && !this.#hooked.reauthorize(client)) {
      this.#hooked.delete(client)
      return undefined
    }
    this.startBatch(this.#services.clock.monotonicMs())
    this.#begin(client)
    this.#chargedErrors = 0
    let waiting: void | Later<Completion> = undefined
    try {
      waiting = completion(this.#context)
    } catch (error) {
      this.#answerFault(error, 0)
    }
    if (!waiting) this.#hooked.delete(client)
    return this.#settle(client, waiting ?? undefined)
  }

  /** Answers an error that no command has caused: a protocol error. */
  fail(client: Client, line: ErrorLine): void {
    this.#begin(client)
    this.#reply.error(line)
    this.#finish(client)
  }

  #begin(client: Client): void {
    this.#isRunning = true
    this.#context.client = client
    this.#context.repliedByPush = false
    this.#context.inTransaction = false
    client.output.startCommand()
    this.#reply.begin(client.protocol)
    if (client.replyMode === 'skip-next') client.replyMode = 'skip-this'
  }

  #finish(client: Client, waits = false): void {
    if (client.isSilent) this.#silence(client, waits)
    if (this.#isOverLimit) this.#reply.rollback(0)
    client.work += 1 + ((this.#reply.end - this.#reply.start) >> REPLY_WORK_BITS)
    if (this.#isLargeReply) client.output.requested?.addReply(this.#reply.end - this.#reply.start)
    this.#isLargeReply = false
    client.output.finishCommand(this.#reply, this.#place)
    this.#place = undefined
    this.#isRunning = false
    if (!this.#isOverLimit) return
    this.#isOverLimit = false
    this.#services.guard.closeOverLimit(client)
  }

  /** Drops the reply for CLIENT REPLY, unless it is a push. */
  #silence(client: Client, waits: boolean): void {
    if (!this.#context.repliedByPush) this.#reply.rollback(0)
    if (client.replyMode === 'skip-this' && !waits) client.replyMode = 'on'
    else if (waits && client.replyMode === 'skip-this') client.replyMode = 'skip-next'
  }

  /**
   * Holds a request until those before it are answered, refuses it, holds it until a pause is over, queues it for EXEC, holds it
   * until there is room for its output, or runs it: in this order.
   */
  #dispatch(
    client: Client,
    command: Command<CommandSpec> | undefined,
    request: Request,
  ): Later<Completion> | undefined {
    const { login, pause } = this.#services
    client.lastCommand = command?.name ?? ''
    if (client.inFlight !== undefined && client.inFlight.count > 0) {
      const answers = untilAnswered(client.inFlight, command, request)
      if (answers) return this.#hold(client, command, request, answers)
    }
    if (!client.authenticated && !command?.noAuth && login.isRequired(client)) {
      return this.#reject(client, command, NO_AUTH)
    }
    if (command === undefined) return this.#try(client, request)
    const refusal = this.#refusal(client, command, request)
    if (refusal !== undefined) return this.#reject(client, command, refusal)
    const transaction = Transaction.of(client)
    if (!client.isMonitor && pause.holds(command, transaction?.queue)) {
      return this.#hold(client, command, request, pause.over())
    }
    if (transaction && !command.spec.notQueued)
      return this.#queue(client, command, request, transaction)
    return this.#runWhenReady(client, command, request)
  }

  /** `TRY` is a prefix, so the table does not have it. */
  #try(client: Client, request: Request): Later<Completion> | undefined {
    const tried = triedRequest(this.#services, client, request)
    if (tried === undefined) return this.#rejectUnknown(client, request)
    if (tried !== 'skipped') return this.#dispatch(client, this.#services.table.find(tried), tried)
    this.#reply.simple(SKIPPED)
    return undefined
  }

  #rejectUnknown(client: Client, request: Request): undefined {
    const isContainer = this.#services.table.namesContainer(request)
    const unknown = isContainer ? unknownSubcommand(request) : unknownCommand(request)
    return this.#reject(client, undefined, unknown)
  }

  /** Queues a command for EXEC. */
  #queue(
    client: Client,
    command: Command<CommandSpec>,
    request: Request,
    transaction: Transaction,
  ): undefined {
    const refused = command.publishes
      ? hookErrorInMulti(this.#context, request)
      : command.spec.refuseInMulti?.(this.#context, request)
    if (refused !== undefined) return this.#reject(client, command, refused)
    const { maxQueuedCommands } = client.limits
    if (transaction.queue.length >= maxQueuedCommands && !transaction.dirty) {
      return this.#reject(client, command, tooManyQueued(maxQueuedCommands))
    }
    transaction.enqueue(command, request)
    this.#reply.simple('QUEUED')
    return undefined
  }

  /** Runs a command once there is room for its output and its hook has decided, and EXEC once it is prepared. */
  #runWhenReady(
    client: Client,
    command: Command<CommandSpec>,
    request: Request,
  ): Later<Completion> | undefined {
    const transaction = Transaction.of(client)
    const room =
      untilClosed(this.#services, client, command, request) ??
      untilRoom(this.#services, client, command, transaction) ??
      chargeSubscriptions(this.#services, client, command, request)
    if (room) return this.#hold(client, command, request, room)
    const hook = command.publishes ? hookOf(this.#context, request) : undefined
    if (
      hook &&
      callsHook(this.#context, hook, command) &&
      namesError(this.#context, command, request) === undefined
    ) {
      const own = PublishRequest.from(request)
      this.#hooked.add(client, own)
      return this.#hold(client, command, own, askHook(this.#context, hook, command, own))
    }
    countGuestHistory(this.#context, command, request)
    return transaction && command.isExec && !transaction.dirty
      ? this.#exec(client, command, request, transaction)
      : this.#run(client, command, request)
  }

  #refusal(client: Client, command: Command<CommandSpec>, request: Request): Refusal | undefined {
    const { spec } = command
    if (!command.accepts(request.count) || command.handler === undefined)
      return { text: wrongArity(spec.name) }
    if (command.forbidden !== undefined) return command.forbidden
    if (client.transaction && command.noMulti) {
      return NOT_IN_MULTI
    }
    const skipped = command.publishes && hasId(request) && enterPipeline(client, request)
    if (skipped) return skipped
    const denied = permissionError(this.#services, client, command, request)
    if (denied !== undefined) return denied
    if (this.#services.cluster && crossesSlots(client, command, request)) return CROSS_SLOT
    if (client.protocol === 2 && client.subscriptions.any && !spec.whileSubscribed) {
      return onlySubscriberCommands(spec.name)
    }
    if (client.isMonitor && command.touchesData) return MONITORS_ONLY_WATCH
    return (
      guestHistoryError(this.#context, command, request) ??
      memoryError(this.#context, command, request)
    )
  }

  /** Dispatches a request again, with all checks, after `end`. */
  #hold(
    client: Client,
    command: Command<CommandSpec> | undefined,
    request: Request,
    end: Promise<void>,
  ): Promise<Completion> {
    const own = request.detach()
    client.isHeld = true
    return end.then(() => () => {
      client.isHeld = false
      return this.#dispatch(client, command, own)
    })
  }

  /**
   * Runs EXEC once the upstream has answered what its commands need: all of them in one go, as without an upstream. Messages
   * that come meanwhile follow its reply.
   */
  #exec(
    client: Client,
    command: Command<CommandSpec>,
    request: Request,
    transaction: Transaction,
  ): Later<Completion> | undefined {
    const preparation = prepare(client, this.#services, transaction.queue)
    if (preparation === undefined) return this.#run(client, command, request)
    if (preparation.value) return this.#runPrepared(client, command, request, preparation.value)
    const place = client.output.reserve()
    return preparation.whenSettled<Completion>((prepared) => {
      // It is not run any more, and its place holds up what was queued before.
      if (client.closed) this.#fillWithNothing(client, place)
      return () => {
        this.#place = place
        return this.#runPrepared(client, command, request, prepared)
      }
    })
  }

  #runPrepared(
    client: Client,
    command: Command<CommandSpec>,
    request: Request,
    prepared: PreparedTransaction,
  ): Later<Completion> | undefined {
    this.#context.prepared = prepared
    try {
      return this.#run(client, command, request)
    } finally {
      this.#context.prepared = undefined
      if (!client.closed) prepared.endEarly(client, this.#services)
    }
  }

  /** Answers an error; the transaction of the client will fail, or ends if it is EXEC that is refused. */
  #reject(client: Client, command: Command<CommandSpec> | undefined, refusal: Refusal): undefined {
    const endsTransaction = command?.isExec === true
    if (command) command.rejectedCalls++
    const transaction = Transaction.of(client)
    if (transaction) transaction.dirty = true
    if (endsTransaction) client.endTransaction()
    const isLine = typeof refusal === 'string'
    if (endsTransaction && refusal !== CROSS_SLOT) {
      const reason = isLine ? refusal : refusal.text
      this.#reply.error(`EXECABORT Transaction discarded because of: ${reason}`)
    } else {
      this.#reply.error(isLine ? refusal : `ERR ${refusal.text}`)
    }
  }

  #run(
    client: Client,
    command: Command<CommandSpec>,
    request: Request,
  ): Later<Completion> | undefined {
    this.#chargedErrors = this.#reply.errorCount
    const mark = this.#reply.mark()
    let waiting: void | Later<Completion> = undefined
    const context = this.#context
    const { monitors } = this.#services
    context.command = command
    context.nextSlice = undefined
    const endAudit = command.isAudited ? this.#auditor.begin(client, command, request) : undefined
    try {
      const error = command.channels && namesError(context, command, request)
      if (error === undefined) waiting = command.handler?.(context, request)
      else this.#reply.error(error)
      this.#stopwatch.lap(client, command, request)
      if (monitors.size > 0) monitors.show(client, command, request)
    } catch (error) {
      this.#answerFault(error, mark)
    }
    if (waiting) return this.#resumeLater(command, request, waiting, endAudit)
    this.#count(command, endAudit)
    return undefined
  }

  /** Counts a call at its end, as Redis does: CONFIG RESETSTAT counts itself, and INFO does not yet. */
  #count(command: Command<CommandSpec>, endAudit: EndAudit | undefined): void {
    if (command.hasLargeReply) this.#isLargeReply = true
    this.#services.counters.commandsProcessed++
    command.calls++
    // Errors within EXEC are charged to the commands that failed, as in Redis.
    const errors = this.#reply.errorCount
    endAudit?.(errors === this.#chargedErrors ? 'ok' : this.#lastErrorCode)
    if (errors === this.#chargedErrors) return
    command.failedCalls++
    this.#chargedErrors = errors
  }

  /**
   * Resumes a command after a wait. One that reads is checked again first, since permissions and subscriptions may have changed. A
   * write has taken effect by then, and its reply has to say so.
   */
  #resumeLater(
    command: Command<CommandSpec>,
    request: Request,
    waiting: Later<Completion>,
    endAudit: EndAudit | undefined,
  ): Later<Completion> {
    if (endAudit) this.#auditor.wait(this.#context.client, endAudit)
    const slice = this.#context.nextSlice
    return afterwards(waiting, (completion): Completion => (context) => {
      this.#context.command = command
      context.nextSlice = undefined
      const part = sliceOf(request, slice)
      const error = command.reads
        ? (permissionError(context.server, context.client, command, part) ??
          namesError(context, command, part) ??
          memoryError(context, command, part))
        : undefined
      const next = error === undefined ? completion(context) : context.reply.error(error)
      if (next) return this.#resumeLater(command, request, next, endAudit)
      this.#count(command, endAudit)
    })
  }

  /**
   * Answers a command that threw, which none may, instead of what it had written; the client stays connected.
   *
   * @param mark Beginning of its reply.
   */
  #answerFault(error: unknown, mark: number): void {
    const { counters, log } = this.#services
    const { client } = this.#context
    counters.internalErrors++
    log.error({ err: error, id: client.id, command: client.lastCommand }, 'a command failed')
    this.#reply.rollback(mark)
    this.#context.repliedByPush = false
    this.#reply.error(INTERNAL_ERROR)
  }

  /**
   * Runs the commands of EXEC. If their replies grow beyond the output limit, no part of them is sent and the client is closed
   * after the last command: all of them are executed, or none.
   */
  #runTransaction(queue: readonly QueuedCommand[]): Promise<Completion> | undefined {
    const { client } = this.#context
    const room = this.#services.guard.roomFor(client)
    const awaited: AwaitedReply[] = []
    for (const { command, request } of queue) {
      // Its reply would be dropped, and may be a channel's whole history.
      if (this.#isOverLimit && command.reads && command.hasLargeReply) continue
      client.work++
      const mark = this.#reply.mark()
      const later = this.#runQueued(command, request)
      if (later) awaited.push({ mark, later, isSilent: client.isSilent })
      if (this.#reply.end - this.#reply.start >= room) this.#isOverLimit = true
      if (!this.#isOverLimit) continue
      client.output.requested?.charge(this.#reply.end - this.#reply.start)
      this.#reply.rollback(0)
    }
    return awaited.length === 0 || this.#isOverLimit ? undefined : this.#finishLater(awaited)
  }

  /**
   * Writes the replies of a transaction once the disk has what some of them wait for. The commands have been executed; what their client
   * is sent meanwhile follows the reply.
   */
  async #finishLater(awaited: readonly AwaitedReply[]): Promise<Completion> {
    const { client } = this.#context
    const place = this.#place ?? client.output.reserve()
    this.#place = undefined
    const { buffer, start, end } = this.#reply
    const written = Buffer.from(buffer.subarray(start, end))
    this.#reply.rollback(0)
    const completions = await Promise.all(awaited.map(({ later }) => later))
    if (client.closed) this.#fillWithNothing(client, place)
    return (context) => {
      this.#place = place
      let from = 0
      for (const [at, { mark, isSilent }] of awaited.entries()) {
        this.#reply.raw(written.subarray(from, mark))
        from = mark
        const before = this.#reply.mark()
        void completions[at]?.(context)
        if (isSilent) this.#reply.rollback(before)
      }
      this.#reply.raw(written.subarray(from))
      context.repliedByPush = true
    }
  }

  /** Gives up the place of a reply that its client, being closed, does not get: it holds up what was queued before. */
  #fillWithNothing(client: Client, place: Gate): void {
    this.#context.laterReply.begin(client.protocol)
    client.output.fill(place, this.#context.laterReply)
  }

  /**
   * Runs one command of EXEC, if it is still allowed: permissions may have changed since it was queued.
   *
   * @returns The completion that writes its reply, if that waits for the disk.
   */
  #runQueued(command: Command<CommandSpec>, request: Request): Promise<Completion> | undefined {
    const { client } = this.#context
    const mark = this.#reply.mark()
    this.#context.inTransaction = true
    this.#context.repliedByPush = false
    const denial = denialOf(client, command, request)
    if (denial) {
      logDenial(this.#services, client, denial)
      this.#reply.error(execDenialText(denial))
    } else {
      const later = this.#run(client, command, request)
      if (later instanceof Promise && command.spec.awaitsDisk) return later
      // Else only a login by token waits, and queueing refuses it, unless its issuer was added since.
      if (later) this.#reply.error(TOKEN_IN_MULTI)
    }
    if (client.isSilent && !this.#context.repliedByPush) this.#reply.rollback(mark)
    return undefined
  }
}
