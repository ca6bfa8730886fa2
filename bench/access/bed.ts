import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { WebSocket } from 'ws'
import type { Subscription } from '../../web/client/index.ts'
import { waitUntil } from '../../test/support/topologies/ask-node.ts'
import { Postgres } from '../../test/support/topologies/postgres.ts'
import { YOUNG_GENERATION } from '../servers.ts'
import { times } from '../volume/line.ts'

const PREFIXES = ['order', 'doc', 'room']

/** One user's page: the user's own channel, and nine that cost a query each. */
export interface Page {
  readonly user: string
  readonly subscriptions: readonly Subscription[]
  /** Replaces the last subscription. The others stay, so that there are always live ones to lose. */
  navigate(): void
}

/** PostgreSQL, the application, and pages whose subscriptions are all live at first. */
export interface Bed {
  readonly pages: readonly Page[]
  /** The number of times that each subscription stopped being live while its page wanted it. */
  readonly stops: ReadonlyMap<Subscription, number>
  /** The number of lost connections and failed attempts, by cause. */
  readonly closes: ReadonlyMap<string, number>
  /** Opens a further page, which is not among `pages`. */
  readonly open: (user: string, names: readonly string[]) => Subscription[]
  /** Runs a command of application.mjs, one at a time. */
  readonly ask: <Reply>(command: string, argument?: unknown) => Promise<Reply>
}

/** Starts a bed with the server, backend library and client that are built in `root`, and stops it after `use`. */
export async function withBed<Result>(
  root: string,
  pageCount: number,
  use: (bed: Bed) => Promise<Result>,
): Promise<Result> {
  const { connect } = await import(join(root, 'dist/client/client.js'))
  const postgres = await Postgres.start()
  const cleanups: (() => unknown)[] = []
  const cleanUp = (): void => cleanups.toReversed().forEach((cleanup) => cleanup())
  process.once('exit', cleanUp)
  try {
    const application = fork(
      join(import.meta.dirname, 'application.mjs'),
      [root, `${postgres.port}`],
      {
        cwd: postgres.dir,
        env: {},
        execArgv: [YOUNG_GENERATION, '--expose-gc', '--disable-warning=RespcastWarning'],
      },
    )
    cleanups.push(() => application.kill('SIGKILL'))
    const exited = new AbortController()
    application.once('exit', () => exited.abort(new Error('the application exited')))
    const reply = async () => (await once(application, 'message', { signal: exited.signal }))[0][0]
    const origin = `http://127.0.0.1:${await reply()}`

    const pages: Page[] = []
    const stops = new Map<Subscription, number>()
    const closes = new Map<string, number>()
    function clientOf(user: string) {
      const authorize = `${origin}/token?user=${user}`
      const client = connect(`${origin}/respcast`, { authorize, WebSocket })
      cleanups.push(() => client.close())
      // Each 503 is an error event.
      client.on('error', () => {})
      client.on('state', ({ cause }) => {
        const text = cause?.text.replace(authorize, '/token') || cause?.name
        if (text) closes.set(text, (closes.get(text) ?? 0) + 1)
      })
      return client
    }
    await times(pageCount, 20, async (at) => {
      const user = `u${at}`
      const client = clientOf(user)
      const subscriptions: Subscription[] = []
      let serial = at
      function open(name = `${PREFIXES[++serial % PREFIXES.length]}:${user}-${serial}`): void {
        const subscription: Subscription = client.subscribe(name)
        let wasLive = false
        subscription.addEventListener('status', ({ detail }) => {
          if (wasLive && subscriptions.includes(subscription))
            stops.set(subscription, (stops.get(subscription) ?? 0) + 1)
          wasLive = detail === 'live'
        })
        subscriptions.push(subscription)
      }
      function navigate(): void {
        void subscriptions.pop().unsubscribe()
        open()
      }
      open(`user:${user}`)
      while (subscriptions.length < 10) open()
      pages.push({ user, subscriptions, navigate })
      await waitUntil(`the page of ${user}`, () => subscriptions.every(isLive), 60_000)
    })
    return await use({
      pages,
      stops,
      closes,
      open(user, names) {
        const client = clientOf(user)
        return names.map((name) => client.subscribe(name))
      },
      ask: (...message) => (application.send(message), reply()),
    })
  } finally {
    process.off('exit', cleanUp)
    cleanUp()
    await postgres.stop()
  }
}

/** Reports whether a subscription receives messages. */
export const isLive = ({ status }: Subscription): boolean => status === 'live'
