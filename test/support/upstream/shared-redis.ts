import { setTimeout as sleep } from 'node:timers/promises'
import { argvOf } from '../core/settings.ts'
import { textOf } from '../topologies/ask-node.ts'
import { Node } from '../topologies/node.ts'

const SESSION = 's'.repeat(10_000)

/** A Valkey in which an application keeps sessions that expire, so that a `volatile-` policy may evict them. */
export async function startSharedRedis(onEnd, maxmemory, policy = 'noeviction') {
  const directives = argvOf({ maxmemory: `${maxmemory}`, 'maxmemory-policy': policy })
  const valkey = await Node.start({ directives })
  onEnd(() => valkey.stop())
  const field = async (name) =>
    Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(textOf(await valkey.ask('INFO')))[1])
  const usedShare = async () => (await field('used_memory')) / maxmemory
  const write = (at) => valkey.ask('SET', `session:${at}`, SESSION, 'EX', '3600')
  let sessions = 0

  /** Adds sessions until this part of `maxmemory` is in use. */
  async function fillTo(share) {
    for (let used = await usedShare(); used < share; used = await usedShare()) {
      const count = Math.min(100, Math.ceil(((share - used) * maxmemory) / SESSION.length / 2))
      const script = `for at = 0, ${count - 1} do redis.call('SET', 'session:' .. ${sessions} + at, ARGV[1], 'EX', 3600) end`
      await valkey.ask('EVAL', script, '0', SESSION)
      sessions += count
    }
  }

  /** Keeps renewing sessions while `work` runs. @returns The application's losses. */
  async function lossesDuring(work) {
    const state = { isWorking: true, failedWrites: 0 }
    const renew = async () => {
      for (let at = 0; state.isWorking; at++, await sleep(5))
        await write(at % sessions).then(
          (reply) => (state.failedWrites += Number(reply !== 'OK')),
          () => state.failedWrites++,
        )
    }
    await Promise.all([renew(), work().finally(() => (state.isWorking = false))])
    return { failedWrites: state.failedWrites, evictedKeys: await field('evicted_keys') }
  }

  return { valkey, field, fillTo, lossesDuring, url: `redis://127.0.0.1:${valkey.port}` }
}
