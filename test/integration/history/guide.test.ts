import { compileFunction, runInNewContext } from 'node:vm'
import { transformWithOxc } from 'vite'
import { describe, expect, onTestFinished, test } from 'vitest'
import { defineChannels } from '../../../server/backend/channels/define.ts'
import { templatesOf } from '../../../server/backend/channels/template.ts'
import { historyRules } from '../../../server/backend/channels/rules.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { blockUnder } from '../../support/manual/doc-block.ts'
import { opener } from '../../support/wire/opened.ts'
import { eventually } from '../../support/upstream/real-fleet.ts'

const PAGE = 'docs/guides/history.md'

/** A page that follows "Continue after a reload" of the client's reference. */
const TRANSCRIPT = `
  const stored = sessionStorage.getItem('room:9')
  const state = stored ? JSON.parse(stored) : { ...(await fetch().json()), messages: [] }
  draw(state.messages)
  const room = client.subscribe('room:9', { from: state.position })
  room.addEventListener('message', (event) => {
    state.messages.push(event.detail.data)
    sessionStorage.setItem('room:9', JSON.stringify({ ...state, position: room.position }))
    draw(state.messages)
  })
  room.addEventListener('gap', () => {
    void room.unsubscribe()
    reload('room:9')
  })`

const RULES = blockUnder(PAGE, 'On a separate server or gateways', 'conf')
  .trim()
  .split('\n')
  .map((line) => line.split(' ').slice(1))

const open = opener()

/** Starts a server with the guide's rules, and a backend that has taken the position before the first chunk. */
async function startRoom() {
  const server = await open.server({ directives: { history: RULES } })
  const backend = await open.tcp(server)
  const token = await server.mint('42', { subscribe: ['room:9'] })
  backend.command('XPOSITION')
  await backend.takeLine()
  const position = (await backend.takeLine()).trim()
  const storage = new Map<string, string>()

  async function publish(...chunks: string[]): Promise<void> {
    for (const chunk of chunks) backend.command('PUBLISH', 'room:9', JSON.stringify(chunk))
    backend.command('PING')
    await backend.takeUntil('+PONG\r\n')
  }

  /** Runs the snippet as a page does that has just loaded. */
  async function load() {
    const client = connectBrowser(server.wsUrl, { authorize: () => token })
    onTestFinished(() => client.close())
    const page = { text: '', reloads: [] as string[] }
    await runInNewContext(`(async () => {${TRANSCRIPT}})()`, {
      client,
      fetch: () => Response.json({ position }),
      sessionStorage: { getItem: storage.get.bind(storage), setItem: storage.set.bind(storage) },
      draw: (chunks: string[]) => (page.text = chunks.join('')),
      reload: (name: string) => page.reloads.push(name),
    })
    return { page, client }
  }
  return { publish, load }
}

test('the directives of docs/guides/history.md are the rules of its declaration', async () => {
  const { code } = await transformWithOxc(blockUnder(PAGE, 'Turn history on', 'ts'), 'channels.ts')
  const script = code.replace(/^import .*/, '').replace('export const channels =', 'return')
  const declare = compileFunction(script, ['defineChannels']) as (define: unknown) => unknown
  expect([...historyRules(templatesOf(declare(defineChannels))).values()]).toEqual(RULES)
})

describe('a page that stores its position', () => {
  test('shows every chunk once across a reload', async () => {
    const { publish, load } = await startRoom()
    await publish('a', 'b')
    const first = await load()
    await eventually(() => first.page.text).toBe('ab')
    first.client.close()

    await publish('c')
    const { page } = await load()
    await publish('d')
    await eventually(() => page).toEqual({ text: 'abcd', reloads: [] })
  })

  test('reports a gap, and shows no later chunk, if the first chunks are gone', async () => {
    const { publish, load } = await startRoom()
    await publish(...Array.from({ length: 250 }, () => 'x'))
    const { page, client } = await load()
    await eventually(() => page.reloads).toEqual(['room:9'])

    await publish('later')
    await client.call('PING')
    expect(page.text).toBe('')
  })
})
