import { ServerGroup, type GroupMembers } from '../host/server-group.ts'
import { runOn, type Running } from '../run-on.ts'
import type { Declaration } from './declaration.ts'
import { checkPlatform } from './environment.ts'

interface StartListener {
  /** Calls were rejected since the last instance ran, and may have announced changes. */
  readonly hasFailedBefore: boolean
  onRunning(): void
  onFailure(error: unknown): void
}

/** One life of an embedded Respcast, from its mounting to its stop. */
export class Instance {
  /** The server that it runs on. */
  readonly group: ServerGroup
  readonly mounted: Promise<Running>
  /** Set once `mounted` has resolved. */
  running: Running | undefined
  /** Resolves when the last call of `stop` has finished. */
  stopped: Promise<void> = Promise.resolve()
  readonly #declaration: Declaration

  /** @param previous It has to release the folder first. */
  constructor(
    declaration: Declaration,
    servers: GroupMembers,
    previous: Instance | undefined,
    listener: StartListener,
  ) {
    this.#declaration = declaration
    this.group = new ServerGroup(servers)
    this.mounted = this.#mount(previous?.stopped)
    this.#watch(listener).catch((error: unknown) => listener.onFailure(error))
  }

  get runsHooks(): boolean {
    return (this.running?.respcast.core.clients.hooked.size ?? 0) > 0
  }

  get hidesUserData(): boolean {
    return this.running?.respcast.core.config.boolean('hide-user-data-from-log') === true
  }

  async #mount(previous: Promise<void> | undefined): Promise<Running> {
    await previous
    const { options, hooks } = this.#declaration
    if (!options.testing) checkPlatform()
    const running = (this.running = await runOn(this.group, options))
    try {
      // Before the next timer, when pages' messages begin to pass.
      for (const pattern of hooks.keys()) this.addHook(pattern)
    } catch (error) {
      this.running = undefined
      await running.stop()
      throw error
    }
    return running
  }

  async #watch(listener: StartListener): Promise<void> {
    const { respcast, starter } = await this.mounted
    await starter.started
    if (listener.hasFailedBefore) respcast.core.outageNotices.noteLoss()
    listener.onRunning()
  }

  /** Applies a hook of the declaration. Before the start, that happens by itself. @throws RespcastError A `publish-hook` line shadows it. */
  addHook(pattern: string): void {
    const { hooks } = this.#declaration
    this.running?.methods.onPublish(pattern, (message) => hooks.get(pattern)?.(message))
  }

  /** Closes the pages, whose sockets would keep a closing server open, and admits new ones. */
  async disconnectPages(): Promise<void> {
    await this.running?.respcast.shutdown.disconnectPages()
  }

  /** Without `drained`, it does not wait for the application's requests: they may be waiting for the next instance. */
  stop(drained?: Promise<void>): void {
    const stopping = async (): Promise<void> => {
      const running = await this.mounted.catch(() => undefined)
      if (!drained) void running?.respcast.shutdown.closePages(() => false)
      await running?.stop(drained)
    }
    this.stopped = stopping().catch((error) => this.#declaration.report('failed to stop', error))
  }
}
