import { IDS_PER_NODE } from '../../../../shared/base/id.ts'

/**
 * Picks where the id counters of a process start. Gateway numbers are reused, and handed out again after the upstream has lost its state,
 * so a counter that started at 1 would repeat ids. Half of the range is left to count up into.
 *
 * @param random 0 to 1.
 */
export function idOffset(random: number): number {
  return Math.floor((random * IDS_PER_NODE) / 2)
}

/** The number that ids count up from. A standalone server has the number 0, and its ids start at 1. */
export function idBase(nodeNumber: number, offset: number): number {
  return nodeNumber === 0 ? 0 : nodeNumber * IDS_PER_NODE + offset
}

/** A gateway in the registry of its namespace. */
export interface NodeRecord {
  /** 16 hexadecimal digits, random, anew at each start. */
  readonly id: string
  /** 1 to 4,095, unique among the gateways of the namespace: the ids of its clients and revocations begin with it. */
  readonly number: number
  /** For people: the directive `node-name`. */
  readonly name: string
  readonly version: string
  /** Where its clients reach it: `host:port` of RESP, of the public listener and of the administrators'; empty where closed. */
  readonly addresses: { readonly resp: string; readonly http: string; readonly admin: string }
  readonly startedAtMs: number
  readonly clients: number
  readonly sessions: number
  readonly subscriptions: number
  /** Id of the last entry that it has applied. */
  readonly applied: string
  readonly isDraining: boolean
  /** It has not read the shared state yet, and serves only after a heartbeat without this flag. */
  readonly isJoining?: true | undefined
  /** It runs inside an application that serves requests, and so publishes. */
  readonly isPublisher?: true | undefined
  /** The end of the last outage that it knows of. A gateway with history rules shares that with its history instead. */
  readonly outageMs?: number | undefined
  /** SHA-256, 16 digits, of its issuers and of its settings about the ACL, with a suffix for publish hooks: gateways of one namespace have the same. */
  readonly digests: {
    readonly issuers: string
    readonly acl: string
    /** Of the thumbprints of its token keys. */
    readonly keys: string
    /** Of its configured users, which differ during a deploy. Empty on a standalone server. */
    readonly users: string
  }
  /** How far its clock is ahead of the upstream's, in ms; undefined if it has not reported that. */
  readonly clockSkewMs?: number | undefined
  /** Users whose shared definition overrides its local configuration. The registry holds as many names as fit, and the full count. */
  readonly differingUsers?:
    | { readonly names: readonly string[]; readonly count: number }
    | undefined
}

/** A gateway as another one knows it. */
export interface KnownNode extends NodeRecord {
  /** Monotonic milliseconds of this process: its lease ends then at the latest. In the past: it is fenced, or gone. */
  readonly leaseEndsMs: number
}
