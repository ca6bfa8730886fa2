import { namesOf } from '../../../access/acl/authorize.ts'
import type { Client } from '../../../access/client/client.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'
import type { Services } from '../context.ts'
import type { Command } from '../table.ts'

/**
 * Counts the upstream subscriptions that a command is about to cause against `ws-subscription-rate`. A WebSocket is throttled after the
 * command, and an HTTP request or a token over RESP waits before it.
 *
 * @returns Undefined if the command may run now.
 */
export function chargeSubscriptions(
  services: Services,
  client: Client,
  command: Command,
  request: Request,
): Promise<void> | undefined {
  if (!command.reads) return undefined
  if (!client.isWeb) {
    if (client.identity.token === undefined) return undefined
    // Its names were counted when it arrived, and over RESP one command can have any number of them.
    if (command.channels?.holds !== undefined) return services.subscriptionRates.whenPaid(client)
  }
  if (services.config.text('upstream') === '') return undefined
  if (!client.isWebSocket) {
    return services.subscriptionRates.take(client, countNew(services, command, request))
  }
  // Names that a WebSocket holds were counted when the command arrived.
  if (command.channels?.holds !== undefined) return undefined
  const nowMs = services.clock.monotonicMs()
  client.rates?.countSubscriptions(countNew(services, command, request), nowMs)
  return undefined
}

/** A gateway subscribes to each name that a client holds, and to each channel whose history it caches. */
export function countNew(services: Services, command: Command, request: Request): number {
  const { history, registry } = services
  const { reveals, group } = command.spec
  if (reveals) {
    const read = ArgumentList.of(reveals.command, request.text(reveals.channelAt))
    const revealed = command.table.find(read)
    return revealed ? countNew(services, revealed, read) : 0
  }
  const holds = command.channels?.holds
  const isNew = (name: string): boolean =>
    group === 'stream'
      ? history.wouldSubscribe(name)
      : holds !== undefined && registry.countOf(holds, name) === 0
  return new Set(namesOf(command.acl, request).filter(isNew)).size
}
