import { once } from 'node:events'
import { createServer } from 'node:http'
import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { silentLog } from '../../../../server/foundation/base/log.ts'
import { attach } from '../../../../server/index.ts'
import { OPERATION_NAMES, operationOf } from '../../../../shared/operations/table.ts'
import { apiClient, basic } from '../../../support/wire/api-client.ts'
import {
  BACKEND_ENV,
  backendAt,
  backendDirectives,
} from '../../../support/application/backend-library.ts'
import {
  embedIn,
  hostApplication,
  hostDirectives,
} from '../../../support/application/host-application.ts'
import { variants } from '../../../support/variants.ts'

const optionsOf = () => ({
  log: silentLog(),
  directives: { ...hostDirectives(), ...backendDirectives(), presence: 'room:*' },
})

async function attached() {
  const server = createServer()
  const methods = await attach(server, { ...optionsOf(), prefix: '', routes: ['api'] })
  onTestFinished(() => methods.close().then(() => server.close().closeAllConnections()))
  const listen = async () => (
    await once(server.listen(0, '127.0.0.1'), 'listening'),
    server.address().port
  )
  return { methods, listen, close: () => methods.close() }
}

/** Each has a server of its own. The last two do not listen yet. */
const ENTRANCES = {
  async library() {
    const { listen, close } = await attached()
    return { methods: backendAt(`http://127.0.0.1:${await listen()}`), close }
  },
  async http() {
    const { listen, close } = await attached()
    const post = apiClient(await listen(), basic('backend', BACKEND_ENV.RESPCAST_PASSWORD))
    const method = (name) => async (input) => {
      const { json: body } = await post(
        name,
        JSON.stringify(input, (_, value) => (typeof value === 'bigint' ? Number(value) : value)),
      )
      if (body.error) throw body.error
      return { publish: body.receivers, position: body.position }[name] ?? body
    }
    return {
      methods: Object.fromEntries(OPERATION_NAMES.map((name) => [name, method(name)])),
      close,
    }
  },
  attach: attached,
  async plugin() {
    const app = hostApplication()
    await embedIn(app, optionsOf())
    return {
      methods: app.respcast,
      listen: () => app.listen({ port: 0, host: '127.0.0.1' }),
      close: () => app.close(),
    }
  },
}

/** Without the times and epochs, which differ between servers. */
const outcomeOf = (call) =>
  call.then(
    (result) => JSON.stringify(result).replaceAll(/\d{13,}/g, 'T'),
    ({ code, argument }) => `${code} ${argument}`,
  )

const TIME = Date.now() - 1_000

/** `[given, meant]` for an argument. Without `meant`, it is rejected. */
function valuesOf(argument, { type }, isRequired) {
  const always = [
    [[{ id: 1 }, { id: 2 }]],
    [{ id: 1 }],
    [1.5],
    [2 ** 53],
    isRequired ? [null] : [null, undefined],
  ]
  if (['user', 'sender', 'id'].includes(argument)) return [...always, [42, '42'], [42n, '42'], ['']]
  if (['beforeMs', 'sinceMs'].includes(argument))
    return [...always, [new Date(TIME), TIME], [`${TIME}`, TIME], ['2026-01-01T00:00:00']]
  if (type === 'integer')
    return [...always, ['5', 5], [5n, 5], [''], ['5s'], [true], [new Date(TIME)]]
  if (type === 'boolean')
    return [...always, ['false', false], [0, false], ['on', true], [1, true], ['']]
  return [...always, [7], [['room:1', 'room:2']]]
}

describe.each(variants(OPERATION_NAMES, (name) => ['publish', 'recheck', 'ban'].includes(name)))(
  '%s',
  (name) => {
    const { input, example, positional } = operationOf(name)
    const byPosition = (fields) => {
      const options = Object.entries(fields).filter(([each]) => !positional.includes(each))
      return [
        ...positional.map((each) => fields[each]),
        ...(options.length > 0 ? [Object.fromEntries(options)] : []),
      ]
    }

    test('has one outcome at every entrance, from before the start until after the close', async () => {
      const reference = await ENTRANCES.http()
      const entrances = await Promise.all(Object.values(ENTRANCES).map((open) => open()))
      const expectSame = async (given, meant, rejected?) => {
        for (const args of [[given], byPosition(given)]) {
          const expected = rejected
            ? expect.stringMatching(`^BADREQUEST (${rejected})`)
            : await outcomeOf(reference.methods[name](meant))
          const outcomes = await Promise.all(
            entrances.map(({ methods }, at) =>
              outcomeOf(methods[name](...(at === 1 ? [given] : args))),
            ),
          )
          expect(outcomes, inspect(args)).toEqual(entrances.map(() => expected))
        }
      }
      const early = expectSame(example, example)
      for (const { listen } of entrances) await listen?.()
      await early
      for (const [argument, schema] of Object.entries(input.properties)) {
        const isRequired = input.required.includes(argument) || argument === 'sender'
        for (const [given, ...meant] of valuesOf(argument, schema, isRequired)) {
          // As the only argument, an object holds the named ones.
          if (given?.id && byPosition({ ...example, [argument]: given })[0] === given) continue
          await expectSame(
            { ...example, [argument]: given },
            { ...example, [argument]: meant[0] },
            meant.length === 0 && argument,
          )
        }
      }
      for (const { methods, close } of entrances.slice(2)) {
        await close()
        for (const args of [[example], byPosition(example)])
          await expect(methods[name](...args)).rejects.toMatchObject({ code: 'STOPPED' })
      }
    })
  },
)

describe.each(['library', 'attach', 'plugin'])('%s', (entrance) => {
  test('publishes exactly the bytes of any container', async () => {
    const { methods, listen } = await ENTRANCES[entrance]()
    await listen?.()
    const { buffer } = new TextEncoder().encode('hi')
    const payloads = [
      buffer,
      new DataView(buffer),
      new Uint16Array(buffer),
      runInNewContext('new Uint8Array([104, 105])'),
    ]
    for (const payload of payloads) {
      await methods.publish(Buffer.from('room:7'), payload)
      await methods.publishBatch([{ channel: 'room:7', payload, id: null }], null)
    }
    const { messages } = await methods.read({ 'room:7': 0 })
    expect(messages.map(({ payload }) => payload)).toEqual(Array(8).fill('hi'))
  })

  test('takes a batch of bytes that is too long for one request', async () => {
    const { methods, listen } = await ENTRANCES[entrance]()
    await listen?.()
    const batch = Array.from({ length: 129 }, () => ({ channel: 'a', payload: Buffer.from('b') }))
    expect(await methods.publishBatch(batch)).toEqual(Array(129).fill(0))
  })

  test('mints for a numeric id, and checks the options of a call', async () => {
    const { methods, listen } = await ENTRANCES[entrance]()
    await listen?.()
    const token = await methods.token(42, { subscribe: ['room:7'] })
    expect(await methods.explain({ token, channel: 'room:7' })).toMatchObject({
      user: 'jwt:42',
      allowed: true,
    })
    for (const [argument, value] of Object.entries({
      signal: new AbortController(),
      timeoutMs: '5s',
      other: 1,
    }))
      expect(await outcomeOf(methods.position('room:7', { [argument]: value }))).toBe(
        `BADREQUEST ${argument}`,
      )
  })
})

test('an ignored publish that fails is logged, and does not end the process', async () => {
  const options = optionsOf()
  const respcast = await attach(createServer(), { ...options, testing: true })
  const warn = vi.spyOn(options.log, 'warn')
  vi.spyOn(options.log, 'isLevelEnabled').mockReturnValue(true)
  void respcast.spublish('a', [1])
  void respcast.publish('a', undefined)
  await expect.poll(() => warn.mock.calls.length).toBe(2)
  await respcast.close()
  void respcast.publish('a', 'late')
  await expect
    .poll(() => warn.mock.calls.map(([{ cause }]) => cause))
    .toEqual(['payload must be a string or bytes', 'payload is required', 'the server has stopped'])
})
