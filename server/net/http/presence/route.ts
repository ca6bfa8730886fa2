import { isError } from '../../../../shared/protocol/resp/types.ts'
import { isStateTtl, STATE_TTL_RANGE } from '../../../presence/store.ts'
import { messageOf, urlOf } from '../channel-path.ts'
import type { ClientRoute } from '../client-routes/route.ts'
import type { Entrance } from '../access/entrance.ts'
import { badRequest, failureOfReply, isFailure } from '../failure.ts'
import { isCount, queryOf, readParameters } from '../history/query.ts'
import { SET_STATE } from '../openapi.ts'
import type { Message } from '../publish/messages.ts'

interface StateRequest extends Message {
  /** The options of PRESENCE SET. */
  readonly options: readonly string[]
}

/** `POST <path>/<channel>?ttlMs=…&nx`, which runs PRESENCE SET with the body as the state. */
export function presenceRoutes(entrance: Entrance, path: string): ClientRoute[] {
  const route: ClientRoute<StateRequest> = {
    kind: 'write',
    url: `${path}/*`,
    operation: SET_STATE,
    parse: (request, body) => {
      const message = messageOf(request, body, entrance)
      if (isFailure(message)) return message
      const options = readOptions(queryOf(urlOf(request, entrance)))
      return typeof options === 'string' ? badRequest(options) : { ...message, options }
    },
    serve: async ({ channel, payload, options }, { caller, reply }) => {
      const answer = await caller.call('PRESENCE', 'SET', channel, payload, ...options)
      if (isError(answer)) return failureOfReply(answer.message)
      // A server without the options ignores them, which clients detect by its 204.
      if (options.length > 0) return JSON.stringify({ set: answer !== null })
      void reply.code(204).send()
      return undefined
    },
  }
  return [route]
}

/** @returns The reason why the request cannot be served, as a sentence for the peer. */
function readOptions(query: string): string[] | string {
  const read = readParameters(query, ['ttlMs', 'nx'])
  if (typeof read === 'string') return read
  const { ttlMs: [ttlMs] = [], nx: [nx] = [] } = read
  if (ttlMs !== undefined && !(isCount(ttlMs) && isStateTtl(Number(ttlMs)))) {
    return `ttlMs must be ${STATE_TTL_RANGE}`
  }
  if (nx !== undefined && nx !== '') return 'nx takes no value'
  return [...(ttlMs === undefined ? [] : ['PX', ttlMs]), ...(nx === undefined ? [] : ['NX'])]
}
