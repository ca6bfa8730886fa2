import type { FastifyInstance } from 'fastify'
import type { FaultCode } from '../../../../shared/token/fault.ts'
import { DEFAULT_LIFETIME_SECONDS } from '../../../../shared/token/mint.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { logTo, type LineLog, type Logger, type PlainLog } from '../../../foundation/base/log.ts'
import { findDirective, type DirectiveName } from '../../../foundation/config/directives.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { generatedSecretOf } from '../channels.ts'

const WARNING = 'RespcastWarning'

/** A problem that returns, such as an outage of the upstream, is reported again after this time. */
const REPEAT_MS = 3_600_000

/** The fields that tell problems with the same text apart. Clients choose some values, so their number is limited. */
const SUBJECTS = ['directive', 'origin', 'role', 'fault', 'issuer', 'path', 'rule']
const MAX_SUBJECTS = 10

/** The directives to check when a token is rejected. */
const OF_FAULTS: Partial<Record<FaultCode, readonly DirectiveName[]>> = {
  'unknown-issuer': ['jwt-issuer'],
  'no-audience': ['jwt-audience'],
  'wrong-audience': ['jwt-audience'],
  algorithm: ['jwt-algorithms'],
  signature: ['jwt-secret', 'jwt-secret-file'],
  lifetime: ['jwt-max-lifetime'],
  'too-long': ['jwt-max-token-size'],
}

interface Line extends Record<string, unknown> {
  readonly level: string
  readonly msg: string
  readonly directive?: string
  readonly directives?: readonly string[]
  readonly fault?: FaultCode
}

/** Returns the application's logger. Fastify has none by default, and problems then become process warnings. */
export function visibleLogOf(app: FastifyInstance): PlainLog & LineLog {
  return app.log.level
    ? app.log
    : { debug: () => {}, info: () => {}, warn: emitWarning, error: emitWarning }
}

/** Reports a problem as a process warning. */
export function emitWarning(fields: object, text: string): void {
  process.emitWarning(text, { type: WARNING, detail: JSON.stringify(fields) })
}

/** A log for the server that passes each problem on to the application once, with the options for the directives in its fields. */
export function problemLogOf(app: FastifyInstance, config: Settings): Logger {
  // Without a disk, open pages return with tokens that the last process signed with its own generated secret.
  const isGenerated = generatedSecretOf(config) !== undefined
  const quietUntilMs = isGenerated ? systemClock.monotonicMs() + DEFAULT_LIFETIME_SECONDS * 1000 : 0
  const visible = visibleLogOf(app)
  const reported = new Map<string, Set<string>>()
  const write = (json: string): void => {
    const { level, msg, time: _time, directives = [], ...fields } = JSON.parse(json) as Line
    if (fields.fault === 'signature' && systemClock.monotonicMs() < quietUntilMs) return
    const isBadToken = fields.fault !== undefined && fields.fault !== 'expired'
    // `leftOut` counts repeats.
    if (!(level === 'warn' || level === 'error' || isBadToken) || 'leftOut' in fields) return
    const subjects = reported.get(msg) ?? new Set()
    const subject = JSON.stringify(fields, SUBJECTS)
    if (subjects.has(subject) || subjects.size >= MAX_SUBJECTS) return
    if (subjects.size === 0) systemClock.after(REPEAT_MS, () => reported.delete(msg))
    reported.set(msg, subjects.add(subject))
    const named = [
      directives,
      fields.directive ?? [],
      (fields.fault && OF_FAULTS[fields.fault]) ?? [],
    ].flat()
    const options = [...new Set(named)].filter(findDirective).map((name) => `directives['${name}']`)
    visible[level === 'error' ? level : 'warn'](
      { ...fields, ...(options.length > 0 && { options }) },
      msg,
    )
  }
  return logTo(config.choice('loglevel'), { write })
}
