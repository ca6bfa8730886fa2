import { onTestFinished } from 'vitest'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { connect, type RespcastClient } from '../../../web/client/index.ts'
import { ask } from '../../support/wire/ask.ts'
import { ENVIRONMENT } from '../../support/client/browser-client.ts'
import { connectRaw, type RawClient } from '../../support/wire/resp-client.ts'
import type { Deployment, Server } from './deployment.ts'

/** 42 is the target of the tasks. 43 has the same role and rooms, and 44 only the rooms. */
export const USERS = ['42', '43', '44'] as const

/** No user is granted `room:2`. */
const CHANNELS = ['news:a', 'room:2', 'room:7', 'room:8', 'user:42', 'user:43']

/** Without jitter, so that the test waits as little as a page can. */
const PROMPT = { ...ENVIRONMENT, random: () => 0 }

/** A client that subscribes to every channel. */
class Page {
  readonly client: RespcastClient
  readonly subscribed: Promise<unknown>
  readonly #received = new Set<string>()

  constructor({ httpPort }: Server, token: string | (() => Promise<string>)) {
    this.client = connect(
      `ws://127.0.0.1:${httpPort}/ws`,
      { token, reconnect: { maxMs: 2_000 } },
      PROMPT,
    )
    this.client.on('error', () => {})
    const subscribe = (channel: string) =>
      this.client.subscribe(
        channel,
        (message) => void this.#received.add(`${channel} ${message.text()}`),
      ).ready
    this.subscribed = Promise.allSettled(CHANNELS.map(subscribe))
  }

  /** The channels on which the marker arrived, then those that the page can publish to, with `+` in front. */
  async access(marker: string): Promise<string> {
    const sent = await Promise.allSettled(CHANNELS.map((name) => this.client.publish(name, 'x')))
    return [
      ...CHANNELS.filter((name) => this.#received.has(`${name} ${marker}`)),
      ...CHANNELS.filter((_, at) => sent[at].status === 'fulfilled').map((name) => `+${name}`),
    ].join(' ')
  }
}

/** Runs something on a RESP connection. @returns Undefined if the login fails. */
export async function loggedIn<T>(
  { port }: Server,
  login: readonly string[],
  use: (client: RawClient) => Promise<T>,
) {
  const client = await connectRaw(port)
  try {
    return (await ask(client, 'AUTH', ...login)) === 'OK' ? await use(client) : undefined
  } finally {
    client.destroy()
  }
}

/** A backend that mints a token for every request, and each user's open page at each server. */
export class Application {
  readonly rooms = Object.fromEntries(USERS.map((sub) => [sub, ['room:7', 'room:8']]))
  readonly pages: { server: Server; sub: string; page: Page }[] = []
  #secret = ''
  #markers = 0
  readonly #oldTokens = new Map<string, string>()
  readonly #deployment: Deployment

  constructor(deployment: Deployment) {
    this.#deployment = deployment
  }

  async start(): Promise<void> {
    this.deploySecret()
    for (const sub of USERS) {
      this.#oldTokens.set(sub, await this.#mint(sub))
      for (const server of this.#deployment.servers) {
        const page = new Page(server, () => this.#mint(sub))
        onTestFinished(() => page.client.close())
        this.pages.push({ server, sub, page })
        await page.subscribed
      }
    }
  }

  /** Makes the backend sign with the current `jwt-secret`. */
  deploySecret(): void {
    this.#secret = this.#deployment.read('jwt-secret')
  }

  /** What each user can do at a server: on the open page, with a token from before the task, and with a new one. */
  async observe(server: Server): Promise<Record<string, string>> {
    const pages = new Map<string, Page>()
    for (const sub of USERS) {
      pages.set(`${sub} old`, new Page(server, this.#oldTokens.get(sub)!))
      pages.set(`${sub} new`, new Page(server, await this.#mint(sub)))
    }
    const visitors = [...pages.values()]
    for (const open of this.pages)
      if (open.server === server) pages.set(`${open.sub} page`, open.page)
    try {
      await Promise.all(visitors.map(({ subscribed }) => subscribed))
      const marker = String(++this.#markers)
      await loggedIn(server, ['admin', this.#deployment.read('admin-password')], async (admin) => {
        for (const channel of CHANNELS) await ask(admin, 'PUBLISH', channel, marker)
      })
      return Object.fromEntries(
        await Promise.all(
          [...pages].map(async ([name, page]) => [name, await page.access(marker)]),
        ),
      )
    } finally {
      for (const { client } of visitors) client.close()
    }
  }

  #mint(sub: string): Promise<string> {
    const grants = { roles: sub === '44' ? [] : ['member'], channels: this.rooms[sub] }
    const claims = { iss: 'respcast', aud: 'respcast', claim: 'respcast', lifetimeSeconds: 900 }
    return mintToken(Buffer.from(this.#secret), { ...claims, sub, grants }, systemClock)
  }
}
