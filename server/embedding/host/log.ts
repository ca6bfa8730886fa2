import type { FastifyInstance } from 'fastify'
import type { LineLog, PlainLog } from '../../base/log.ts'

/** Returns the application's logger. Fastify has none by default, and problems then become process warnings. */
export function visibleLogOf(app: FastifyInstance): PlainLog & LineLog {
  if (app.log.level) return app.log
  const warn = (fields: object, text: string): void =>
    process.emitWarning(text, { type: 'RespcastWarning', detail: JSON.stringify(fields) })
  return { debug: () => {}, info: () => {}, warn, error: warn }
}
