import type { PublishHook } from '../../../shared/protocol/hook/publish-hook.ts'
import { formatPosition } from '../../../shared/protocol/position.ts'
import type { Stop } from '../close.ts'
import { ServerGroup } from '../host/server-group.ts'
import type { AttachOptions } from '../options.ts'
import { runOn, type Running } from '../run-on.ts'
import { checkPlatform } from './environment.ts'
import { afterPrevious } from './handover.ts'

/** One call of `embed`. */
export interface Declaration {
  readonly options: AttachOptions
  /** By pattern. An edit may replace a function while Respcast runs. */
  readonly hooks: Map<string, PublishHook>
}

/** An instance that has started. */
export interface Started extends Running {
  /** The position before its first message. Unknown with an upstream. */
  readonly firstPosition: string | undefined
}

/** One life of an embedded Respcast, from its start to its stop. */
export class Instance {
  /** The server that it runs on. */
  readonly group: ServerGroup
  readonly started: Promise<Started>
  /** Set once `started` has resolved. */
  running: Started | undefined
  /** It admits no more pages, and serves calls until it has stopped. */
  isClosing = false
  readonly #declaration: Declaration

  /** @param previous Resolves when the instance before this one has released the folder. */
  constructor(
    declaration: Declaration,
    servers: ServerGroup['members'],
    previous: Promise<unknown>,
  ) {
    this.#declaration = declaration
    this.group = new ServerGroup(servers)
    this.started = this.#start(previous)
  }

  get runsHooks(): boolean {
    return (this.running?.gateway.core.clients.hooked.size ?? 0) > 0
  }

  get hidesUserData(): boolean {
    return this.running?.gateway.core.config.boolean('hide-user-data-from-log') === true
  }

  async #start(previous: Promise<unknown>): Promise<Started> {
    await previous
    const { options, hooks } = this.#declaration
    if (!options.testing) checkPlatform()
    const parts = await afterPrevious(() => runOn(this.group, options))
    const { config, history } = parts.gateway.core
    const firstPosition = config.text('upstream') ? undefined : formatPosition(history.head)
    const running = (this.running = { ...parts, firstPosition })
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

  /** Applies a hook of the declaration. Before the start, that happens by itself. @throws RespcastError A `publish-hook` line shadows it. */
  addHook(pattern: string): void {
    const { hooks } = this.#declaration
    this.running?.methods.onPublish(pattern, (message) => hooks.get(pattern)?.(message))
  }

  /** Closes the pages, whose sockets would keep a closing server open, and admits new ones. */
  async disconnectPages(): Promise<void> {
    await this.running?.gateway.shutdown.disconnectPages()
  }

  /** Without `drained`, it does not wait for the application's requests: they may be waiting for the next instance. */
  readonly stop: Stop = async (drained) => {
    this.isClosing = true
    const running = await this.started.catch(() => undefined)
    if (!drained) void running?.gateway.shutdown.closePages(() => false)
    await running?.stop(drained)
  }
}
