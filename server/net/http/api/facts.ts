import { textOf } from '../../../../shared/protocol/resp/shape.ts'
import { isError } from '../../../../shared/protocol/resp/types.ts'
import { plainAddress } from '../../../foundation/base/addresses.ts'
import { secretWarnings } from '../../../foundation/config/warnings/secret-warnings.ts'
import { ArgumentList } from '../../../core/resp/request.ts'
import type { OutboxStatus } from '../../../commands/stats/outbox-status.ts'
import type { QuotaWarning } from '../../../access/token/revoke/quota.ts'
import type { Caller } from '../../transport/caller.ts'
import type { Hazard } from '../../../fleet/upstream/hazards.ts'
import type { ClientRoute } from '../client-routes/route.ts'
import type { Entrance } from '../access/entrance.ts'
import { peerAddress } from '../headers.ts'
import type { HttpHost } from '../http-host.ts'

/** What `respcast doctor` cannot see from outside. The previous release reads it too, so keep its fields. */
export interface Facts {
  readonly listener: Entrance['listener']
  readonly webSocketPath: string
  /** The time by which tokens are validated. */
  readonly nowMs: number
  readonly leewaySeconds: number
  /** The caller's address, as the limits count it. */
  readonly address: string
  /** That address comes from a trusted proxy. */
  readonly isForwarded: boolean
  /** The addresses in `X-Forwarded-For`, trusted or not. */
  readonly forwardedFor: readonly string[]
  /** `client-ip-header` */
  readonly addressHeader: string
  /** Warnings of secrets that are placeholders, for a caller that may run INFO. */
  readonly secrets: readonly string[]
  /** Present if revocations will fill their quota, for a caller that may run INFO. */
  readonly quota?: QuotaWarning | undefined
  /** Present with the directive `outbox`, for a caller that may run INFO. */
  readonly outbox?: OutboxFacts | undefined
  /** Null if the caller may not run INFO. */
  readonly health: {
    readonly problems: readonly string[]
    readonly hasUpstream: boolean
    readonly hasHistory: boolean
    /** The problems of the upstream, history and presence. */
    readonly upstreamProblems: readonly string[]
    readonly hazards: readonly Hazard[]
  } | null
}

/** The state of a server's relay. */
export interface OutboxFacts extends Pick<OutboxStatus, 'problem' | 'setAside' | 'splits'> {
  /** Null until the outbox has been read. */
  readonly oldestSeconds: number | null
}

/** The route of {@link Facts}. It is not part of the public API. */
export function factsRoute(
  {
    core,
    listener,
  }: Entrance<Pick<HttpHost, 'brokerStatus' | 'counters' | 'sharedClock' | 'tokens'>>,
  url: string,
): ClientRoute {
  return {
    kind: 'operation',
    url,
    operation: { hide: true },
    parse: () => ({}),
    serve: async (_input, { caller, request }) => {
      const { headers, ips = [], socket } = request
      const address = peerAddress(request)
      const health = await healthOf(caller, core)
      return JSON.stringify({
        listener,
        webSocketPath: core.config.text('ws-path'),
        nowMs: core.sharedClock.wallMs(),
        leewaySeconds: core.config.seconds('jwt-leeway'),
        address,
        isForwarded: ips.length > 1 || address !== plainAddress(socket.remoteAddress ?? ''),
        forwardedFor: String(headers['x-forwarded-for'] ?? '')
          .split(',')
          .flatMap((hop) => plainAddress(hop.trim()) ?? []),
        addressHeader: core.config.text('client-ip-header'),
        health,
        secrets: health ? secretWarnings(core.config).map(({ text }) => text) : [],
        quota: health ? core.tokens.revocations.watch.warning : undefined,
        outbox: health && core.config.text('outbox') !== '' ? core.counters.outbox : undefined,
      } satisfies Facts)
    },
  }
}

async function healthOf(
  caller: Caller,
  { brokerStatus, config }: Pick<HttpHost, 'brokerStatus' | 'config'>,
): Promise<Facts['health']> {
  const words = ['INFO', 'server', 'upstream', 'history', 'presence'].map((word) =>
    Buffer.from(word),
  )
  const reply = await caller.send(new ArgumentList(words))
  if (isError(reply)) return null
  const info = textOf(reply)
  return {
    problems: info.match(/(?<=^respcast_problem\d+:).*/gm) ?? [],
    hasUpstream: config.text('upstream') !== '',
    hasHistory: /^history_rules:[1-9]/m.test(info),
    upstreamProblems: info.match(/(?<=^(?:upstream|history|presence)_problem\d+:).*/gm) ?? [],
    hazards: (await brokerStatus.checkHazards?.()) ?? [],
  }
}
