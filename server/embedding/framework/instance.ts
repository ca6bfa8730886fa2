import type { Server } from 'node:http'
import type { PublishHook } from '../../../shared/protocol/hook/publish-hook.ts'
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

/** One life of an embedded Respcast, from its start to its stop. */
export class Instance {
  /** The server that it runs on. */
  readonly group: ServerGroup
  readonly started: Promise<Running>
  /** Set once `started` has resolved. */
  running: Running | undefined
  readonly #declaration: Declaration

  /** @param previous Resolves when the instance before this one has released the folder. */
  constructor(declaration: Declaration, servers: ReadonlySet<Server>, previous: Promise<unknown>) {
    this.#declaration = declaration
    this.group = new ServerGroup(servers)
    this.started = this.#start(previous)
  }

  async #start(previous: Promise<unknown>): Promise<Running> {
    await previous
    const { options, hooks } = this.#declaration
    if (!options.testing) checkPlatform()
    const running = await afterPrevious(() => runOn(this.group, options))
    this.running = running
    // Before the next timer, when pages' messages begin to pass.
    for (const pattern of hooks.keys()) this.addHook(pattern)
    return running
  }

  /** Applies a hook of the declaration. Before the start, that happens by itself. */
  addHook(pattern: string): void {
    const { hooks } = this.#declaration
    this.running?.methods.onPublish(pattern, (message) => hooks.get(pattern)?.(message))
  }

  /** Closes the pages, which keeps no server from closing, and admits new ones. */
  async disconnectPages(): Promise<void> {
    await this.running?.gateway.shutdown.disconnectPages()
  }

  /** Without `drained`, it does not wait for the application's requests: they may be waiting for the next instance. */
  readonly stop: Stop = async (drained) => {
    const running = await this.started.catch(() => undefined)
    if (!drained) void running?.gateway.shutdown.closePages(() => false)
    await running?.stop(drained)
  }
}
