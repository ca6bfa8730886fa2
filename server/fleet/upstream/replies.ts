import { byteString } from '../../../shared/base/bytes.ts'
import { isTagged, type RespValue } from '../../../shared/protocol/resp/types.ts'

/** The fields of a map, such as the reply to HELLO 3; none for any other reply. */
export function fieldsOf(reply: RespValue): Map<string, string> {
  const entries = isTagged(reply) && reply.type === 'map' ? reply.entries : []
  return new Map(entries.map(([name, value]) => [textOf(name), textOf(value)]))
}

/** The fields of a reply to INFO; none for an error. */
export function infoFields(info: RespValue): Map<string, string> {
  const fields = new Map<string, string>()
  for (const line of textOf(info).split('\r\n')) {
    const colon = line.indexOf(':')
    if (colon > 0) fields.set(line.slice(0, colon), line.slice(colon + 1))
  }
  return fields
}

/** The text of a string of any kind, or of a number; empty for anything else. */
export function textOf(value: RespValue | undefined): string {
  if (typeof value === 'string') return value
  if (value instanceof Uint8Array) return byteString(value)
  if (typeof value === 'number' || typeof value === 'bigint') return String(value)
  if (value !== undefined && isTagged(value) && value.type === 'verbatim')
    return byteString(value.bytes)
  return ''
}

/** The items of a script's reply; none if it failed. */
export function itemsOf(reply: RespValue | undefined): readonly RespValue[] {
  return Array.isArray(reply) ? (reply as readonly RespValue[]) : []
}

/** The integers at the start of a script's reply. */
export function numbersOf(reply: RespValue | undefined): number[] {
  return itemsOf(reply).map((item) => (typeof item === 'number' ? item : 0))
}

/** Reports whether a cluster did not run a command, because it belongs to another node or cannot be routed now. */
export function isMoved(line: string): boolean {
  return /^(MOVED|ASK|TRYAGAIN|CLUSTERDOWN)\b/.test(line)
}

/** Reports whether an error of the upstream ends by itself, or at another node. */
export function isTransient(line: string): boolean {
  return isMoved(line) || /^(LOADING|MASTERDOWN|BUSY)\b/.test(line)
}

/** Reports whether the upstream's ACL denied something. Inside a script, Redis 7.0 says so only in words. */
export function isDenied(line: string): boolean {
  return /^NOPERM|ACL failure|user executing the script|can't (run|access|publish)/.test(line)
}

export function isMissingScript(line: string): boolean {
  return line.startsWith('NOSCRIPT')
}

/** Reports whether an error says that the server lacks a command: it is not implemented, disabled or renamed. */
export function isUnavailable(line: string): boolean {
  return /^ERR .*\b(unknown (\w+ )?(sub)?command|unsupported|not (supported|allowed|available)|disabled)\b/i.test(
    causeOf(line),
  )
}

/** The remedy for an upstream at `maxmemory`. */
export const FULL_REMEDY =
  "raise the upstream's maxmemory, delete keys that you do not need, or lower history-max-memory"

/** The remedy for an upstream at `maxclients`. */
export const MAXCLIENTS_REMEDY =
  "raise the upstream's maxclients, run fewer gateways or workers, or have each old gateway stop before its replacement starts"

const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^OOM\b/, `the upstream is full: ${FULL_REMEDY}`],
  [/^ERR max number of clients/, MAXCLIENTS_REMEDY],
  [
    /^BUSY\b/,
    'a script is blocking the upstream: wait for it, or run SCRIPT KILL or FUNCTION KILL',
  ],
  [/^MISCONF\b/, 'the upstream cannot write to its disk: check its log and free space'],
  [
    /^NOREPLICAS\b/,
    'the upstream has fewer healthy replicas than min-replicas-to-write: restore them, or lower that setting',
  ],
  [
    /^ERR.*unexpected symbol near '#'/,
    'the upstream does not support script flags: use Redis 7.0 or later, or Valkey',
  ],
]

/** The remedy for an error line of the upstream, if one is known. */
export function remedyOf(line: string): string | undefined {
  return REMEDIES.find(([pattern]) => pattern.test(line))?.[1]
}

/** Appends the remedy for an upstream error to a problem, if one is known. */
export function withRemedy(problem: string, line: string): string {
  const remedy = isUnavailable(line)
    ? 'the upstream lacks or has renamed this command: see "Redis services" in docs/operate/scaling.md'
    : remedyOf(line)
  return remedy === undefined ? problem : `${problem}; ${remedy}`
}

/** The cause of an upstream error: without the wrapping of EXEC, and without the arguments that an unknown command quotes. */
export function causeOf(line: string): string {
  return line
    .replace(/^EXECABORT Transaction discarded because of: /, '')
    .replace(/, with args beginning with:.*/s, '')
}
