import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Client from '../../../web/client/index.ts'
import type * as Events from '../../../web/client/fallback/event-socket.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import type * as Tabs from '../../unit/web/client/support/fake-tabs.ts'

/** A `websocket` has its subscriptions in the upgrade. With `sequential`, the server ignores them, as those up to 0.4.0 do. */
export const TRANSPORTS = ['websocket', 'sequential', 'sse', 'tabs'] as const
export type Transport = (typeof TRANSPORTS)[number]

/** The client under test. */
export type Library = Pick<typeof Client, 'connect'> &
  Pick<typeof Events, 'opener'> &
  Pick<typeof Tabs, 'openerOf'>

/** The files of a {@link Library}, from the root of a source tree. */
export const LIBRARY_FILES = [
  'web/client/index.ts',
  'web/client/fallback/event-socket.ts',
  'test/unit/web/client/support/fake-tabs.ts',
]

export async function loadLibrary(root: string): Promise<Library> {
  const modules = LIBRARY_FILES.map((file) => import(pathToFileURL(join(root, file)).href))
  return Object.assign({}, ...(await Promise.all(modules)))
}

export interface PageParts {
  readonly library: Library
  readonly url: string
  readonly transport: Transport
  readonly resume: boolean
  readonly mint: (user: string) => Promise<string>
  /** The worker that the tabs of a user share. */
  readonly hubOf: (user: string) => Client.OpenSocket
}

/** One client in an environment that can sleep. */
export class Page {
  readonly client: Client.RespcastClient
  readonly transport: Transport
  readonly errors: unknown[] = []
  user: string
  isAsleep = false
  #sleptMs = 0
  #refreshes = 0
  #suspend = (): void => undefined
  #wake = (): void => undefined

  constructor({ library, url, transport, resume, mint, hubOf }: PageParts, user: string) {
    this.user = user
    this.transport = transport
    const clock = { ...ENVIRONMENT.clock, wallMs: () => Date.now() + this.#sleptMs }
    const options = {
      token: () => mint(this.user),
      resume,
      reconnect: { baseMs: 2, maxMs: 10 },
      share: transport === 'tabs' ? 'tabs' : undefined,
    } as const
    const isSent = (name: string) => transport !== 'sequential' || !name.startsWith('try.')
    const openSocket: Client.OpenSocket = (address, protocols, listener) =>
      ENVIRONMENT.openSocket(address, protocols.filter(isSent), listener)
    this.client = library.connect(url, options, {
      ...ENVIRONMENT,
      clock,
      openSocket: transport === 'sse' ? library.opener(clock) : openSocket,
      shareTabs: async () => hubOf(this.user),
      onWake: (callback) => {
        this.#wake = callback
        return () => undefined
      },
      onSuspend: (callback) => {
        this.#suspend = callback
        return () => undefined
      },
    })
    this.client.on('error', (error) => this.errors.push(error))
    this.client.on('denied', (denial) => this.errors.push(denial))
  }

  /** A retry timer or a token request would connect it again, which a frozen page could not do. */
  get canSleep(): boolean {
    return this.client.state.status === 'online' && this.#refreshes === 0
  }

  async refreshToken(): Promise<void> {
    if (this.isAsleep) return
    this.#refreshes++
    // A change of user aborts it.
    await this.client.refreshToken().catch(() => undefined)
    this.#refreshes--
  }

  sleep(): void {
    this.isAsleep = true
    this.#suspend()
  }

  wake(): void {
    this.isAsleep = false
    this.#sleptMs += 12_000
    this.#wake()
  }
}
