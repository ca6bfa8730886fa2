import type { IncomingHttpHeaders } from 'node:http'
import type { FastifyRequest } from 'fastify'
import { BackendError, badArgument, unknownOutcome } from '../../../../shared/operations/error.ts'
import {
  OPERATION_NAMES,
  operationOf,
  type OperationName,
} from '../../../../shared/operations/table.ts'
import { RETRY_AGE_HEADER } from '../../../../shared/protocol/retry-window.ts'
import { shown } from '../../../foundation/base/log.ts'
import { CallerLink } from '../../api/link.ts'
import { runOperation } from '../../api/run.ts'
import { retryWindowMs } from '../../../commands/command/pubsub/publish-request.ts'
import type { ClientRoute } from '../client-routes/route.ts'
import { isOwnListener, type Entrance } from '../access/entrance.ts'
import { badRequest, failureOfReply, isFailure, type Failure } from '../failure.ts'
import type { HttpHost } from '../http-host.ts'
import { jsonAsUtf8 } from '../publish/charset.ts'
import { factsRoute } from './facts.ts'
import { describeOperation } from './openapi.ts'
import { ResultJson, type SpillQueue } from './result-json.ts'

/** Shorter than an id, because a batch appends each message's index. */
const KEY = /^[ -~]{1,250}$/

/** Room for 1,000 channels and their positions. Unlike a batch, a `read` cannot be split without losing its order. */
const READ_BYTES = 524_288

const NO_SUCH_OPERATION: Failure = {
  status: 404,
  code: 'NOTFOUND',
  message: `unknown operation; expected one of ${OPERATION_NAMES.join(', ')}`,
}

export type ApiEntrance = Entrance<
  Pick<HttpHost, 'broker' | 'brokerStatus' | 'counters' | 'scheduler' | 'sharedClock' | 'tokens'>
>

/** Wrapped, so that an argument named `status` does not make it a failure. */
interface Body {
  readonly json: unknown
}

/** `POST <path>/<operation>` for each entry of the table. */
export function apiRoutes(entrance: ApiEntrance, path: string): ClientRoute[] {
  const routes = OPERATION_NAMES.map((name) => routeOf(entrance, name, `${path}/${name}`))
  const unknown: ClientRoute = {
    kind: 'operation',
    url: `${path}/:operation`,
    operation: { hide: true },
    parse: () => ({}),
    serve: async () => NO_SUCH_OPERATION,
  }
  // An application keeps the other paths.
  return isOwnListener(entrance)
    ? [...routes, factsRoute(entrance, `${path}/doctor`), unknown]
    : routes
}

function routeOf({ core }: ApiEntrance, name: OperationName, url: string): ClientRoute<Body> {
  const takesId = operationOf(name).repeat === 'with-id'
  const spills: SpillQueue = {}
  return {
    kind: 'operation',
    url,
    operation: describeOperation(name),
    allowedBytes: name === 'read' ? READ_BYTES : 0,
    parse: readBody,
    serve: async ({ json }, { caller, request }) => {
      const result = new ResultJson(core.scheduler, spills)
      try {
        const id = takesId ? defaultIdOf(core, request.headers) : undefined
        const link = new CallerLink(caller, core.scheduler, id, core.config)
        link.spill = result.spill
        link.hasUpstream = core.config.text('upstream') !== ''
        const outcome = await runOperation(name, json, link)
        logWarning(core, name, outcome['warning'])
        return await result.encode(outcome)
      } catch (error) {
        if (error instanceof BackendError) return failureOfError(error)
        throw error
      } finally {
        result.close()
      }
    },
  }
}

/** A caller without the library rarely reads the warning, which may be all that reveals its wrong clock. */
function logWarning(core: ApiEntrance['core'], operation: OperationName, warning: unknown): void {
  if (typeof warning !== 'string') return
  const isHidden = core.config.boolean('hide-user-data-from-log')
  core.peerLog.write('operationWarning', () => ({ operation, warning: shown(warning, isHidden) }))
}

function readBody({ headers, url }: FastifyRequest, body: Buffer): Body | Failure {
  // Ignoring `?dryRun=true` would do what the caller wanted to preview.
  if (url.includes('?'))
    return badRequest('the query string is not read; put arguments in the JSON body')
  if (body.length === 0) return { json: {} }
  const text = jsonAsUtf8(body, headers['content-type'])
  if (isFailure(text)) return text
  try {
    return { json: JSON.parse(text.toString()) }
  } catch (error) {
    return badRequest(`the request body must be a JSON object: ${(error as Error).message}`)
  }
}

/** The `Idempotency-Key`, unless ids are disabled. @throws {BackendError} For a retry that could publish twice. */
function defaultIdOf(core: ApiEntrance['core'], headers: IncomingHttpHeaders): string | undefined {
  const { 'idempotency-key': key, [RETRY_AGE_HEADER]: ageMs } = headers
  if (ageMs !== undefined && !(Number(ageMs) < retryWindowMs(core))) {
    throw new BackendError(
      unknownOutcome(
        'this server cannot recognize the earlier attempt; see http-idempotency-window and upstream-control',
      ),
    )
  }
  if (key === undefined || core.config.seconds('http-idempotency-window') === 0) return undefined
  if (typeof key === 'string' && KEY.test(key)) return key
  throw badArgument('Idempotency-Key', 'must be 1 to 250 ASCII characters')
}

function failureOfError(error: BackendError): Failure {
  const { code, message, ...details } = error.toJSON()
  const { status, headers } = failureOfReply(`${details.retry ? 'TRYAGAIN' : code} ${message}`)
  return { status, code, message, details, ...(headers && { headers }) }
}
