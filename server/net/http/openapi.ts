import fastifySwagger from '@fastify/swagger'
import fastify, { type FastifyInstance, type FastifySchema, type RouteOptions } from 'fastify'
import { EXACT } from '../../../shared/operations/error.ts'
import { RESPCAST_VERSION } from '../../foundation/base/version.ts'
import { MAX_STATE_BYTES, MAX_STATE_TTL_MS } from '../../presence/store.ts'
import { DEFAULT_COUNT } from './history/page.ts'
import { MOST_MESSAGES } from './publish/messages.ts'
import { NO_COMPILERS } from './schema-compilers.ts'

/** Values in JSON. */
type Json = string | number | boolean | null | readonly Json[] | { readonly [name: string]: Json }

declare module 'fastify' {
  interface FastifyContextConfig {
    /**
     * Description of the route in the OpenAPI document. It is not the route's `schema`: an embedding application would hand that to
     * its own validator and serializer, and bodies are raw bytes here.
     */
    respcastOperation?: FastifySchema
  }
}

const ERROR = { $ref: 'Error#' }
const MESSAGE = { $ref: 'Message#' }
const RECEIVERS = { $ref: 'Receivers#' }

/** Statuses that both kinds of requests have, with their meanings. */
const FAILURES = {
  400: 'The request is malformed, or a channel name or pattern is too long or reserved (BADREQUEST, ERR).',
  401: 'Credentials are missing or invalid (NOAUTH, WRONGPASS). A revoked token has the header Respcast-Reason: revoked.',
  403: 'Permission denied, or the origin is not allowed (NOPERM, FORBIDDEN).',
  429: 'Rate limit or connection limit exceeded (TOOFAST, ERR). See Retry-After for when to retry.',
  503: 'The server is at capacity, or the upstream is unreachable (NOROOM, TRYAGAIN).',
} as const

const HISTORY_FAILURES = {
  ...FAILURES,
  404: 'No history rule matches the channel (NOHISTORY).',
  410: 'With strict: messages in the range are missing (GAP).',
} as const

const CHANNEL_PARAMETER = objectOf({
  channel: {
    description: 'Channel name, binary-safe and percent-encoded. Slashes do not need encoding.',
    type: 'string',
    minLength: 1,
  },
})

/** The server takes any type as bytes. A generated client would send JSON for a wildcard, and so add quotes. */
const RAW_BODY = ['text/plain', 'application/octet-stream']

const POSITION_TEXT = { type: 'string', pattern: '^\\d+-\\d+$' }

/** It accepts any value, because a URL may have a `time` parameter to defeat caches. */
const TIME_PARAMETER = {
  description: 'Adds time to each recorded message. Its value is ignored.',
  type: 'string',
}

const POST_FAILURES = {
  ...FAILURES,
  413: 'The body is larger than http-max-payload (TOOLARGE).',
  415: 'The body is compressed, or is JSON in an unknown charset (UNSUPPORTED).',
} as const

const PUBLISH_FAILURES = {
  ...POST_FAILURES,
  409: 'The credentials are not those of the user in Respcast-User (OTHERUSER).',
  422: 'The Idempotency-Key was already used for a different message (KEYREUSED).',
} as const

/** In a batch, a publish hook's errors are in the results. */
const PUBLISH_ONE_FAILURES = {
  ...PUBLISH_FAILURES,
  422: 'The publish hook rejected the message (REJECTED), or the Idempotency-Key was already used for a different message (KEYREUSED).',
  503: 'The server is at capacity, the upstream is unreachable, or the publish hook failed (NOROOM, TRYAGAIN).',
} as const

const PUBLISHED_HEADERS = {
  'Respcast-Retry-Window': {
    description:
      'With an Idempotency-Key: for how many milliseconds the request may be sent again, to any gateway. If it is 0 or absent, a retry may publish twice.',
    type: 'integer',
    minimum: 0,
  },
  'Idempotent-Replayed': {
    description:
      'An earlier request with this Idempotency-Key had published a message of this one.',
    type: 'string',
    enum: ['true'],
  },
} as const

const PUBLISH_HEADERS = objectOf({
  'Idempotency-Key': {
    description:
      'Requests from the same user with the same key publish once within http-idempotency-window, and receive the same response. Gateways and workers share the keys unless upstream-control is no. For a single message, the key is the same as the id of XPUBLISH.',
    type: 'string',
    minLength: 1,
    maxLength: 255,
  },
  'Respcast-User': {
    description:
      'Publishes only if the request logs in as this user, such as jwt:42. Percent-encoded.',
    type: 'string',
  },
})

/** Serves `/openapi.json`, made by @fastify/swagger from the routes that are added afterwards. A page of any origin may read it. */
export function serveOpenApi(app: FastifyInstance): void {
  const routes: RouteOptions[] = []
  app.addHook('onRoute', ({ method, url, config }) => {
    if (config?.respcastOperation) routes.push({ method, url, config, handler: () => {} })
  })
  let document: Promise<object> | undefined
  app.get('/openapi.json', async (_request, reply) => {
    document ??= describe(routes).catch((error: unknown) => {
      // The cause may be temporary, such as a lack of file descriptors.
      document = undefined
      throw error
    })
    return reply.header('access-control-allow-origin', '*').send(await document)
  })
}

/**
 * Generates the document. Registering @fastify/swagger loads about 90 modules, so that waits for the first request. A running
 * application accepts no plugins, so this uses one that never listens.
 */
async function describe(routes: readonly RouteOptions[]): Promise<object> {
  const app = fastify({ schemaController: NO_COMPILERS })
  for (const [$id, schema] of Object.entries(SCHEMAS)) app.addSchema({ $id, ...schema })
  await app.register(fastifySwagger, {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'Respcast',
        version: RESPCAST_VERSION,
        description: 'Pub/Sub over HTTP: publish messages, and subscribe with server-sent events.',
        license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
      },
      servers: [{ url: '/' }],
      security: [{ token: [] }, { password: [] }],
      components: {
        securitySchemes: {
          token: { type: 'http', scheme: 'bearer', bearerFormat: 'JWT' },
          password: {
            type: 'http',
            scheme: 'basic',
            description: 'An ACL user. Except for the backend API, it requires ws-password-auth.',
          },
        },
      },
    },
    stripBasePath: false,
    refResolver: { buildLocalReference: ({ $id }) => $id as string },
    transform: ({ url, route }) => ({
      url: documentedUrl(url),
      schema: route.config?.respcastOperation ?? { hide: true },
    }),
  })
  for (const route of routes) app.route({ ...route })
  await app.ready()
  return app.swagger()
}

/** Names the wildcard of the publish, history and presence routes, which the router needs for channels with slashes. */
export function documentedUrl(url: string): string {
  return url.replace(/\*$/, ':channel')
}

/** `POST /publish/<channel>`. */
export const PUBLISH_ONE: FastifySchema = {
  operationId: 'publish',
  summary: 'Publishes one message.',
  params: CHANNEL_PARAMETER,
  headers: PUBLISH_HEADERS,
  consumes: RAW_BODY,
  body: { description: 'The message payload (binary-safe).', type: 'string' },
  response: {
    200: {
      ...jsonOf('Published, or dropped by the publish hook with 0 receivers.', RECEIVERS),
      headers: PUBLISHED_HEADERS,
    },
    ...failuresOf(PUBLISH_ONE_FAILURES),
  },
}

const CHECK = {
  description: 'XCHECK: asks only the publish hook. Requires Idempotency-Key.',
  type: 'object',
  properties: { check: MESSAGE },
  required: ['check'],
  additionalProperties: false,
}

/** `POST /publish`. */
export const PUBLISH_LIST: FastifySchema = {
  operationId: 'publishAll',
  summary: 'Publishes a batch of messages in order.',
  headers: PUBLISH_HEADERS,
  body: { oneOf: [{ type: 'array', items: MESSAGE, maxItems: MOST_MESSAGES }, MESSAGE, CHECK] },
  response: {
    200: {
      ...jsonOf(
        'One result per message. A publish hook that rejects or fails gives that message the error REJECTED or TRYAGAIN.',
        {
          type: 'object',
          required: ['results'],
          properties: { results: { type: 'array', items: { oneOf: [RECEIVERS, ERROR] } } },
        },
      ),
      headers: PUBLISHED_HEADERS,
    },
    ...failuresOf(PUBLISH_FAILURES),
  },
}

/** `GET /events`. */
export const EVENTS: FastifySchema = {
  operationId: 'events',
  summary: 'Subscribes atomically to the channels and patterns, and streams their messages.',
  querystring: objectOf({
    channel: namesOf('Channel names, binary-safe and percent-encoded.'),
    pattern: namesOf('Glob-style patterns, as in PSUBSCRIBE.'),
    follow: namesOf('Channels with a history rule. Their messages have a position and a sender.'),
    presence: namesOf(
      'Channels with a presence rule, whose members are sent as presence events. Their data is a JSON PresenceEvent.',
    ),
    'presence-count': namesOf('As presence, but only the number of members is sent.'),
    after: { description: 'Follows from this position. 0 is all that is kept.', type: 'string' },
    last: {
      description: 'Starts with the last messages of each followed channel.',
      type: 'integer',
      minimum: 0,
    },
    lastEventId: {
      description: 'As the Last-Event-ID header, which overrides it. For EventSource polyfills.',
      type: 'string',
    },
    evs_last_event_id: { description: 'As lastEventId, which overrides it.', type: 'string' },
    latest: {
      description: 'Skips to the newest message of a followed channel when behind.',
      type: 'string',
      maxLength: 0,
    },
    starts: {
      description:
        'One comma-separated entry for each follow: a position or last:<n>, optionally prefixed by latest:.',
      type: 'string',
    },
    time: TIME_PARAMETER,
    login: {
      description:
        'Opens a stream without subscriptions, which reports authentication events only.',
      type: 'string',
      maxLength: 0,
    },
    progress: {
      description:
        'Requests progress comments, which give the time up to which all messages have been sent.',
      type: 'string',
      maxLength: 0,
    },
    token: { description: 'Access token. Requires ws-token-query.', type: 'string' },
  }),
  headers: objectOf({
    'Last-Event-ID': { description: 'A position. Overrides after and last.', type: 'string' },
  }),
  response: {
    200: {
      description:
        'Each message is an unnamed event whose data is a JSON MessageEvent. Other events: subscribed, unsubscribed, token, position, gap, presence, close. With Accept: text/event-stream, a temporary rejection is a stream of one close event with a retry field.',
      content: { 'text/event-stream': { schema: { type: 'string' } } },
    },
    ...failuresOf({
      ...FAILURES,
      400: `${FAILURES[400]} Too many names for one stream have the header Respcast-Reason: too-many-names.`,
      404: 'No history rule or presence rule matches a channel (NOHISTORY, NOPRESENCE).',
    }),
  },
}

/** `POST /presence/<channel>`. */
export const SET_STATE: FastifySchema = {
  operationId: 'setPresenceState',
  summary: "Sets the user's state in a channel that it is a member of, as PRESENCE SET does.",
  params: CHANNEL_PARAMETER,
  querystring: objectOf({
    ttlMs: {
      description: 'The state becomes null after this many milliseconds.',
      type: 'integer',
      minimum: 1,
      maximum: MAX_STATE_TTL_MS,
    },
    nx: {
      description: 'Sets the state only if the member has none.',
      type: 'string',
      maxLength: 0,
    },
  }),
  consumes: RAW_BODY,
  body: {
    description: `The state (binary-safe), at most ${MAX_STATE_BYTES} bytes.`,
    type: 'string',
  },
  response: {
    200: jsonOf('With ttlMs or nx. set is false if nx found a state.', {
      type: 'object',
      required: ['set'],
      properties: { set: { type: 'boolean' } },
    }),
    204: { description: 'Without ttlMs and nx. The state is set.', type: 'null' },
    ...failuresOf({
      ...POST_FAILURES,
      400: 'The request is malformed, or the state is too large (BADREQUEST, ERR).',
      404: 'No presence rule matches the channel (NOPRESENCE).',
      409: 'The user is not subscribed to the channel on any connection (NOTMEMBER).',
    }),
  },
}

/** `GET /history/<channel>`. */
export const HISTORY: FastifySchema = {
  operationId: 'history',
  summary: 'Returns kept messages of a channel, and a position to follow from.',
  params: CHANNEL_PARAMETER,
  querystring: objectOf({
    before: {
      description: 'Only messages older than this position, or Unix time in milliseconds.',
      type: 'string',
    },
    count: {
      description: 'Maximum number of messages. A response has fewer only at the end of the range.',
      type: 'integer',
      minimum: 0,
      default: DEFAULT_COUNT,
    },
    start: { description: 'Lower bound, as in XRANGE.', type: 'string' },
    end: { description: 'Upper bound, as in XRANGE. Excludes before.', type: 'string' },
    order: { type: 'string', enum: ['desc', 'asc'], default: 'desc' },
    time: TIME_PARAMETER,
    strict: {
      description: 'Responds with 410 instead of skipping missing messages, as STRICT in XRANGE.',
      type: 'string',
      maxLength: 0,
    },
  }),
  response: {
    200: jsonOf('The messages, by default newest first.', {
      type: 'object',
      required: ['position', 'messages'],
      properties: {
        position: POSITION_TEXT,
        strict: { description: 'Confirms the strict parameter.', type: 'boolean', enum: [true] },
        messages: { type: 'array', items: { $ref: 'MessageEvent#' } },
      },
    }),
    ...failuresOf(HISTORY_FAILURES),
  },
}

/** `GET /history`. */
export const POSITION: FastifySchema = {
  operationId: 'position',
  summary: 'Returns the newest position, as XPOSITION does.',
  response: {
    200: jsonOf('The position.', {
      type: 'object',
      required: ['position'],
      properties: { position: POSITION_TEXT },
    }),
    ...failuresOf(FAILURES),
  },
}

const SCHEMAS = {
  Error: {
    type: 'object',
    required: ['error'],
    properties: {
      error: {
        type: 'object',
        required: ['code', 'message'],
        properties: {
          code: { type: 'string', pattern: '^[A-Z]+$' },
          message: { type: 'string' },
        },
      },
    },
  },
  Receivers: {
    type: 'object',
    required: ['receivers'],
    properties: {
      receivers: {
        type: 'integer',
        minimum: 0,
        description: 'Receiver count, as returned by PUBLISH.',
      },
      exact: { type: 'boolean', description: EXACT.description ?? '' },
    },
  },
  Message: {
    type: 'object',
    properties: textOrBytes('channel', 'payload'),
    oneOf: eitherOf('channel', 'payload'),
  },
  MessageEvent: {
    type: 'object',
    properties: {
      ...textOrBytes('pattern', 'channel', 'payload', 'sender'),
      sender: { type: ['string', 'null'] },
      position: POSITION_TEXT,
      time: {
        description: 'With the time parameter: when it was recorded, in Unix milliseconds.',
        type: 'integer',
      },
      resume: {
        description:
          'With the time parameter, on a stream: the position to resume from after a message of an earlier epoch.',
        ...POSITION_TEXT,
      },
    },
    oneOf: eitherOf('channel', 'payload'),
  },
  PresenceEvent: {
    type: 'object',
    required: ['type', 'count', 'members'],
    properties: {
      ...textOrBytes('channel'),
      type: { type: 'string', enum: ['snapshot', 'change', 'count'] },
      count: { type: 'integer', minimum: 0 },
      members: {
        description: 'By user name. Null is a user who has left.',
        type: 'object',
        additionalProperties: {
          type: ['object', 'null'],
          properties: {
            ...textOrBytes('state'),
            info: { description: 'JSON text from the token.', type: ['string', 'null'] },
            state: { type: ['string', 'null'] },
          },
        },
      },
    },
  },
} satisfies Record<string, Json>

function jsonOf(description: string, schema: Json): Readonly<Record<string, Json>> {
  return { description, content: { 'application/json': { schema } } }
}

function failuresOf(failures: Readonly<Record<number, string>>): Readonly<Record<string, Json>> {
  return Object.fromEntries(
    Object.entries(failures).map(([status, description]) => [status, jsonOf(description, ERROR)]),
  )
}

function objectOf(properties: Readonly<Record<string, Json>>): Json {
  return { type: 'object', properties }
}

function namesOf(description: string): Json {
  return { description, type: 'array', items: { type: 'string' } }
}

/** Each as text, and as bytes in base64. */
function textOrBytes(...names: readonly string[]): Readonly<Record<string, Json>> {
  return Object.fromEntries(
    names.flatMap((name) => [
      [name, { type: 'string' }],
      [`b64${name}`, { type: 'string', contentEncoding: 'base64' }],
    ]),
  )
}

/** One or the other of each of two. */
function eitherOf(one: string, other: string): readonly Json[] {
  return [one, `b64${one}`].flatMap((first) =>
    [other, `b64${other}`].map((second) => ({ required: [first, second] })),
  )
}
