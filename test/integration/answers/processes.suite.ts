import { lastAssistantMessageIsCompleteWithToolCalls } from 'ai'
import { expect, test } from 'vitest'
import { readStream } from '../../../web/ai/stream/index.ts'
import { watch } from '../../support/client/streams.ts'
import { answerBed, delta, question, textsOf, until } from './bed.ts'

const CALL = [
  { type: 'text-end', id: 't' },
  { type: 'tool-input-available', toolCallId: 'c', toolName: 'locate', input: {} },
]

/** What two backend processes guarantee together. */
export function testProcesses(gateways) {
  /** Two tabs, each at its own process, that show the start of an answer. */
  async function twoTabs(init = {}) {
    const bed = answerBed(gateways)
    const tabs = [bed.open(init), bed.open({ at: 1, ...init })]
    const asked = tabs[0].ask('q1')
    await tabs[0].see('q1', 'a1')
    const ended = Promise.all([asked, tabs[1].resumeStream()])
    await tabs[1].see('q1', 'a1')
    return { ...bed, tabs, ended }
  }

  async function atClientTool() {
    const bed = await twoTabs({
      sendAutomaticallyWhen: lastAssistantMessageIsCompleteWithToolCalls,
    })
    bed.calls[0].write(...CALL)
    bed.calls[0].end()
    await bed.ended
    const reply = (at) => bed.tabs[at].addToolOutput({ toolCallId: 'c', output: at })
    return { ...bed, reply }
  }

  test('the other process resumes an answer, which is stored before a page sees its end', async () => {
    const { calls, chats, ended, errors, stored, tabs } = await twoTabs()
    expect(stored()).toEqual(['q1'])
    calls[0].write(delta('b'))
    calls[0].end()
    await ended
    for (const tab of tabs) expect([tab.status, tab.messages]).toEqual(['ready', chats.get('ann')])
    expect([stored(), calls[0].abortSignal.aborted, errors]).toEqual([['q1', 'a1b'], false, []])
  })

  test('the other process cancels an answer in every tab, and its text is kept', async () => {
    const { calls, ended, errors, stored, tabs } = await twoTabs()
    await tabs[1].cancel()
    expect([calls[0].abortSignal.aborted, stored()]).toEqual([true, ['q1', 'a1']])
    await ended
    expect([tabs.map(({ status }) => status), errors]).toEqual([['ready', 'ready'], []])
  })

  test('a stale tab replaces the running answer, and loses no message', async () => {
    const { calls, ended, open, stored } = await twoTabs()
    const stale = open({ at: 1 })
    const asked = stale.ask('q2')
    await Promise.all([ended, until(() => calls).toHaveLength(2)])
    expect(textsOf(calls[1].messages)).toEqual(['q1', 'a1', 'q2'])
    calls[1].end()
    await asked
    expect(stored()).toEqual(['q1', 'a1', 'q2', 'a2'])
    expect(textsOf(stale.messages)).toEqual(stored())
  })

  test('simultaneous questions are all stored, and one answer remains', async () => {
    const { calls, send, stored } = answerBed(gateways)
    const ids = ['q1', 'q2', 'q3', 'q4']
    const ask = (id, at) => send('POST', { at: at % 2, body: { message: question(id) } })
    expect((await Promise.all(ids.map(ask))).map(({ status }) => status)).toEqual(
      ids.map(() => 200),
    )
    expect(
      stored()
        .filter((text) => text[0] === 'q')
        .sort(),
    ).toEqual(ids)
    expect(calls.filter(({ abortSignal }) => !abortSignal.aborted)).toHaveLength(1)
  })

  test('a repeated question calls the model once', async () => {
    const { calls, send, stored } = answerBed(gateways)
    const ask = async (at) =>
      (await (await send('POST', { at, body: { messages: [question('q')] } })).json()).channel
    const channels = new Set([...(await Promise.all([0, 1, 0, 1].map(ask))), await ask(1)])
    expect([channels.size, calls.length, stored()]).toEqual([1, 1, ['q']])
  })

  test.each(['at once', 'late'])(
    'two tabs that reply to a tool %s share one answer',
    async (when) => {
      const { calls, reply, stored, tabs } = await atClientTool()
      await Promise.all([reply(0), when === 'at once' && reply(1)])
      await tabs[0].see('q1', 'a1a2')
      calls[1].end()
      await until(() => tabs[0].status).toBe('ready')
      if (when === 'late') await reply(1)
      await tabs[1].see('q1', 'a1a2')
      expect([calls.length, stored()]).toEqual([2, ['q1', 'a1a2']])
    },
  )

  test("a cancel during another tab's client-side tool ends the answer", async () => {
    const { calls, reply, tabs } = await atClientTool()
    await tabs[0].cancel()
    await reply(1)
    await until(() => tabs[1].status).toBe('ready')
    expect([calls.length, tabs[1].error]).toEqual([1, undefined])
    void tabs[1].ask('q2')
    await tabs[1].see('q1', 'a1', 'q2', 'a2')
  })

  test.each(['bob', 'ann:x', '*', 'an?', 'Ann'])(
    '%s cannot read or cancel the answer of ann',
    async (user) => {
      const { calls, open, send, tabs } = await twoTabs()
      const handle = await (await send('GET')).json()
      for (const method of ['GET', 'DELETE'])
        expect((await send(method, { user })).status).toBe(204)
      const other = open({ user })
      expect((await watch(readStream(other.client, handle)).settled).outcome).toBe(
        'ERR_STREAM_DENIED',
      )
      void other.ask('mine')
      await other.see('mine', 'a2')
      calls[0].write(delta('b'))
      await tabs[0].see('q1', 'a1b')
      expect(textsOf(calls[1].messages)).toEqual(['mine'])
    },
  )

  test('a page whose stream was erased shows the answer once it is stored', async () => {
    const { backends, calls, open, send } = await twoTabs()
    await backends[0].eraseHistory((await (await send('GET')).json()).channel)
    const late = open({ at: 1 })
    const resumed = late.resumeStream()
    await late.see('q1')
    calls[0].write(delta('b'))
    calls[0].end()
    await resumed
    expect([late.error, textsOf(late.messages)]).toEqual([undefined, ['q1', 'a1b']])
  })
}
