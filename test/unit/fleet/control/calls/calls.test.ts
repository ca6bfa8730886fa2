import { describe, expect, test } from 'vitest'
import { CALL_TIMEOUT_MS } from '../../../../../server/fleet/control/calls/calls.ts'
import {
  encodeCall,
  encodeResponse,
  seal,
} from '../../../../../server/fleet/control/calls/message.ts'
import { NO_SIGNATURE, signatureBy } from '../../../../../server/fleet/control/signature.ts'
import { Fleet } from '../../../../support/upstream/control-fleet.ts'

const ASK = '{respcast:model}:ask'
const KEY = signatureBy([Buffer.alloc(32, 1)])

/** Three gateways that echo their name and the arguments. */
async function started(signature = NO_SIGNATURE) {
  const fleet = new Fleet()
  const served: string[] = []
  const add = async () => {
    const gateway = await fleet.add({ signature })
    const { name } = gateway.control.self
    gateway.control.calls.serve('echo', (args) => {
      served.push(name)
      return `${name} ${args.join()}`
    })
    return gateway
  }
  const [one, two, three] = [await add(), await add(), await add()]
  await fleet.pass(1_000)
  const call = async (procedure = 'echo', args = ['x'], to = 0) => {
    const results = await fleet.outcome(one.control.calls.call(procedure, args, to))
    return results.map((each) =>
      'body' in each ? each.body : `${each.node.name}: ${each.failure}`,
    )
  }
  const request = (atMs = fleet.clock.wallMs()) =>
    encodeCall({
      from: 'f'.repeat(16),
      number: 1,
      atMs,
      to: 0,
      maxBytes: 99,
      procedure: 'echo',
      args: [],
    })
  return { fleet, one, two, three, served, call, request }
}

describe('A call to other gateways', () => {
  test('returns the result of each, with any bytes', async () => {
    const { call } = await started(KEY)
    expect(await call('echo', ['\0\xff\n', '"'])).toEqual([
      'gateway-2 \0\xff\n,"',
      'gateway-3 \0\xff\n,"',
    ])
  })

  test('runs only on the gateway that it names', async () => {
    const { call, three, served } = await started()
    expect(await call('echo', ['x'], three.control.number)).toEqual(['gateway-3 x'])
    expect(served).toEqual(['gateway-3'])
  })

  test('names a stalled gateway, waits for it only once, and includes it when it is back', async () => {
    const { fleet, call, two } = await started()
    two.model.line.hold()
    const startMs = fleet.clock.monotonicMs()
    expect(await call()).toEqual(['gateway-2: no response', 'gateway-3 x'])
    expect(await call()).toEqual(['gateway-2: no response', 'gateway-3 x'])
    expect(fleet.clock.monotonicMs() - startMs).toBe(CALL_TIMEOUT_MS)
    two.model.line.release()
    await fleet.settled()
    expect(await call()).toEqual(['gateway-2 x', 'gateway-3 x'])
  })

  test('says when this gateway has no upstream', async () => {
    const { call, one } = await started()
    one.model.cut()
    expect(await call()).toEqual(
      [2, 3].map((n) => `gateway-${n}: this gateway is disconnected from the upstream`),
    )
  })

  test('reports an unknown procedure, an error and oversized messages', async () => {
    const { call, two, three } = await started()
    two.control.calls.serve('echo', () => Promise.reject(new Error('secret detail')))
    three.control.calls.serve('echo', () => 'x'.repeat(3_000_000))
    expect(await call()).toEqual([
      'gateway-2: internal error, see its log',
      'gateway-3: the reply has 3000000 bytes, the limit is 2097152',
    ])
    expect(await call('newer')).toContain('gateway-2: its version does not support this request')
    expect(await call('echo', ['x'.repeat(300_000)])).toContain(
      'gateway-2: the request exceeds 262144 bytes',
    )
  })
})

describe('With a control key, a gateway', () => {
  test('runs only calls that are signed, recent and for its namespace', async () => {
    const { fleet, two, served, request } = await started(KEY)
    const refused = [
      seal(NO_SIGNATURE, ASK, request()),
      seal(signatureBy([Buffer.alloc(32, 2)]), ASK, request()),
      seal(KEY, '{respcast:other}:ask', request()),
      seal(KEY, ASK, request(fleet.clock.wallMs() - 11_000)),
      seal(KEY, ASK, request().replace('[]', '[1]')),
      Buffer.from('!'),
    ]
    for (const message of refused) two.model.line.arrive(ASK, message)
    expect(served).toEqual([])
    two.model.line.arrive(ASK, seal(KEY, ASK, request()))
    expect(served).toEqual(['gateway-2'])
  })

  test('ignores a forged response', async () => {
    const { call, one, two } = await started(KEY)
    two.model.line.hold()
    const calling = call()
    const channel = `{respcast:model}:ack:${one.control.self.id}`
    const forged = encodeResponse({
      from: two.control.self.id,
      number: 1,
      isError: false,
      body: 'forged',
    })
    one.model.line.arrive(channel, seal(NO_SIGNATURE, channel, forged))
    expect(await calling).toEqual(['gateway-2: no response', 'gateway-3 x'])
  })
})

test('a gateway drops calls once they have used up their share of its time', async () => {
  const { fleet, two, request } = await started()
  let runs = 0
  two.control.calls.serve('echo', () => {
    runs++
    fleet.clock.advance(100)
    return ''
  })
  const send = async () => {
    two.model.line.arrive(ASK, seal(NO_SIGNATURE, ASK, request()))
    await fleet.settled()
  }
  for (let sent = 0; sent < 100; sent++) await send()
  // The burst of 2 s, and a fifth of the time that the calls took.
  expect(runs).toBe(25)
  await fleet.pass(1_000)
  await send()
  expect(runs).toBe(26)
})
