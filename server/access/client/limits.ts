import { issuersOf, loginBytes } from '../../foundation/config/issuers.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { ParserPool } from '../../core/resp/request-parser.ts'
import { thresholdOf } from './public-limits.ts'
import type { RateLimits } from './rates.ts'

/** Limits on the subscriptions of one transport's clients. Infinity is no limit. */
export interface ClientLimits {
  /** Work before the other connections get their turn, in microseconds. */
  readonly turnBudget: number
  /** Commands between MULTI and EXEC. */
  readonly maxQueuedCommands: number
  /** None of the limits on subscriptions below is set. */
  readonly unlimited: boolean
  /** Channels and shard channels of one client. */
  readonly maxSubscriptions: number
  readonly maxPatterns: number
  /** Distinct patterns that metered subscribers alone hold, all of them together. */
  readonly maxMeteredPatterns: number
  /** Bytes of a channel's name. */
  readonly maxChannelBytes: number
  readonly maxPatternBytes: number
  /** Bytes of the names that a client gives itself or its library, and of a prefix of CLIENT TRACKING. */
  readonly maxClientNameBytes: number
  /** Names in one command of the SUBSCRIBE family. */
  readonly maxNamesPerCommand: number
  /** Largest payload that is delivered. */
  readonly maxMessageBytes: number
}

/** Limits on the requests of a connection. */
interface ConnectionLimits {
  /** `client-query-buffer-limit`. */
  readonly queryBufferBytes: number
}

interface Rates extends RateLimits {
  /** Some rate is counted. */
  readonly anyRate: boolean
}

/** Limits of connections and clients by transport: one object for each, which changes with the settings. */
export interface TransportLimits {
  /** Limits that hold for every transport. */
  readonly connections: ConnectionLimits
  readonly webSocketRates: Rates
  /** Of a token session over RESP. */
  readonly tcpTokenRates: Rates
  /** Both with the limits on the requests of their transport. */
  readonly tcpParsers: ParserPool
  readonly webSocketParsers: ParserPool
  readonly tcpClients: ClientLimits
  readonly webSocketClients: ClientLimits
  /** Those of a WebSocket, except that a stream subscribes to all of its names at once. */
  readonly eventStreamClients: ClientLimits
}

/** No browser needs longer names, or more of them at once. */
const WEBSOCKET_CHANNEL_BYTES = 256
const WEBSOCKET_CLIENT_NAME_BYTES = 256
const WEBSOCKET_NAMES_PER_COMMAND = 64

/** Redis' bound on the arguments of one command. */
const MOST_ARGUMENTS = 2_147_483_647

/** The limits of each transport, kept up to date by {@link Settings.cached}. */
export function transportLimits(settings: Settings): TransportLimits {
  return {
    connections: settings.cached((now) => ({
      queryBufferBytes: now.memory('client-query-buffer-limit'),
    })),
    webSocketRates: settings.cached((now) => ratesOf(now, true)),
    tcpTokenRates: settings.cached((now) => ratesOf(now, now.boolean('tcp-token-limits'))),
    tcpParsers: new ParserPool(
      settings.cached((now) => ({
        maxBulkBytes: now.memory('proto-max-bulk-len'),
        maxArguments: MOST_ARGUMENTS,
        maxCommandBytes: Number.POSITIVE_INFINITY,
        // Without tokens, the limit before login is that of Redis.
        ...(issuersOf(now).length > 0 && { maxTokenBytes: now.memory('jwt-max-token-size') }),
      })),
    ),
    webSocketParsers: new ParserPool(
      settings.cached((now) => ({
        maxBulkBytes: now.memory('proto-max-bulk-len'),
        maxArguments: now.integer('ws-max-arguments'),
        maxCommandBytes: now.memory('ws-max-payload'),
        // A token that is a little too long must fail as a login, which a page does not retry, and not as a protocol error.
        maxTokenBytes: loginBytes(now),
      })),
    ),
    tcpClients: settings.cached((now) => {
      const limits = {
        maxSubscriptions: now.limit('tcp-max-subscriptions'),
        maxPatterns: now.limit('tcp-max-patterns'),
        maxMeteredPatterns: Number.POSITIVE_INFINITY,
        maxChannelBytes: now.limit('tcp-max-channel-length'),
        maxPatternBytes: now.limit('tcp-max-pattern-length'),
        maxClientNameBytes: Number.POSITIVE_INFINITY,
        maxNamesPerCommand: Number.POSITIVE_INFINITY,
        maxMessageBytes: Number.POSITIVE_INFINITY,
      }
      return {
        turnBudget: now.limit('tcp-turn-budget'),
        maxQueuedCommands: now.limit('tcp-max-queued-commands'),
        ...limits,
        unlimited: Object.values(limits).every((limit) => limit === Infinity),
      }
    }),
    webSocketClients: settings.cached(browserLimits),
    eventStreamClients: settings.cached((now) => ({
      ...browserLimits(now),
      maxNamesPerCommand: Number.POSITIVE_INFINITY,
    })),
  }
}

/** Subscriptions always count, because they load the upstream. The other rates would cripple a service that publishes with a token. */
function ratesOf(now: Settings, hasAll: boolean): Rates {
  const rates = {
    commandsPerSecond: hasAll ? thresholdOf(now, 'ws-command-rate') : 0,
    publishesPerSecond: hasAll ? thresholdOf(now, 'ws-publish-rate') : 0,
    subscriptionsPerSecond: thresholdOf(now, 'ws-subscription-rate'),
    inputBytesPerSecond: hasAll ? thresholdOf(now, 'ws-input-rate') : 0,
  }
  return { ...rates, anyRate: Object.values(rates).some((rate) => rate > 0) }
}

function browserLimits(now: Settings): ClientLimits {
  return {
    turnBudget: now.limit('ws-turn-budget'),
    maxQueuedCommands: now.limit('ws-max-queued-commands'),
    maxSubscriptions: now.limit('ws-max-subscriptions'),
    maxPatterns: now.limit('ws-max-patterns'),
    maxMeteredPatterns: now.limit('ws-max-distinct-patterns'),
    maxChannelBytes: WEBSOCKET_CHANNEL_BYTES,
    maxPatternBytes: now.limit('ws-max-pattern-length'),
    maxClientNameBytes: WEBSOCKET_CLIENT_NAME_BYTES,
    maxNamesPerCommand: WEBSOCKET_NAMES_PER_COMMAND,
    maxMessageBytes: now.limit('ws-max-message-out'),
    unlimited: false,
  }
}
