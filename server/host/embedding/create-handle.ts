import type { Template } from '../../backend/channels/template.ts'
import { emitMethod } from '../../backend/emit.ts'
import { backendOf } from '../../net/api/methods.ts'
import { toByteString } from '../../foundation/base/byte-string.ts'
import { PeerLog, shown, type LineLog } from '../../foundation/base/log.ts'
import { checkHookPattern, rulesOf } from '../../foundation/config/warnings/rule-warnings.ts'
import { IN_APPLICATION } from '../../hook/hook.ts'
import type { HttpHost } from '../../net/http/http-host.ts'
import type { Tracing } from '../../net/http/tracing.ts'
import { positionMethod, publishMethods } from './direct-methods.ts'
import type { RespcastMethods } from './handle.ts'

/** The methods of a core, which publish text as it is. */
export function handleOf(
  core: HttpHost,
  tracing: Tracing | undefined,
  log: LineLog,
  templates: readonly Template[] | undefined,
): RespcastMethods {
  const patterns: string[] = []
  const operations = backendOf(core, log, templates)
  const peerLog = new PeerLog(log, core.clock)
  const report = lossReportOf(core, log)
  const direct = publishMethods(core, operations, tracing, peerLog)
  return {
    ...operations,
    ...direct,
    emit: emitMethod(direct.publish, report),
    position: positionMethod(core, operations),
    onPublish: (pattern, hook) => {
      checkOnPublish(pattern, hook)
      const lines = rulesOf(core.config, 'publish-hook')
      const warning = checkHookPattern(pattern, patterns, templates, lines)
      patterns.push(pattern)
      if (warning !== undefined) log.warn({ hook: pattern }, warning)
      core.hooks.add(toByteString(pattern), IN_APPLICATION, hook)
    },
  }
}

/** Logs the error of a publish that the application does not await. */
export function lossReportOf(core: HttpHost, log: LineLog): (error: unknown) => void {
  const peerLog = new PeerLog(log, core.clock)
  return (error) =>
    peerLog.write('invalidText', () => ({
      cause: shown(String(error), core.config.boolean('hide-user-data-from-log')),
    }))
}

/** Checks the arguments of `onPublish`. @throws TypeError */
export function checkOnPublish(pattern: unknown, hook: unknown): void {
  if (typeof pattern !== 'string' || pattern === '' || typeof hook !== 'function') {
    throw new TypeError(
      "onPublish needs a channel pattern and a function, as in onPublish('room:*', hook)",
    )
  }
}
