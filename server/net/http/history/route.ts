import type { ClientRoute } from '../client-routes/route.ts'
import type { Entrance } from '../access/entrance.ts'
import { badRequest, isFailure } from '../failure.ts'
import type { HttpHost } from '../http-host.ts'
import { HISTORY, POSITION } from '../openapi.ts'
import { channelOf, urlOf } from '../channel-path.ts'
import { readPage, readPageQuery, type PageQuery } from './page.ts'
import { queryOf } from './query.ts'

/** An estimate of a message's JSON, besides the payload. */
const ENTRY_BYTES = 256

/** The most that one byte of a payload takes as JSON. */
const ESCAPE_BYTES = 6

/** `GET <path>/<channel>` for kept messages, and `GET <path>` for the newest position. */
export function historyRoutes(
  entrance: Entrance<Pick<HttpHost, 'history' | 'scheduler'>>,
  path: string,
): ClientRoute[] {
  const page: ClientRoute<PageQuery> = {
    kind: 'read',
    url: `${path}/*`,
    operation: HISTORY,
    parse: (request) => {
      const channel = channelOf(request, entrance)
      if (isFailure(channel)) return channel
      const query = readPageQuery(channel.toString('latin1'), queryOf(urlOf(request, entrance)))
      return typeof query === 'string' ? badRequest(query) : query
    },
    responseBytes: ({ channel, count }) => {
      const rule = entrance.core.history.rules.match(channel)
      return rule
        ? rule.bytes * ESCAPE_BYTES + Math.min(Number(count), rule.count) * ENTRY_BYTES
        : 0
    },
    serve: (query, { caller }) => readPage(entrance.core.scheduler, caller, query),
  }
  const position: ClientRoute = {
    kind: 'read',
    url: path,
    operation: POSITION,
    parse: () => ({}),
    serve: (_input, { caller }) => readPage(entrance.core.scheduler, caller, undefined),
  }
  return [page, position]
}
