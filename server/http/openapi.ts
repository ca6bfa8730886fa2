import fastifySwagger from '@fastify/swagger'
import type { FastifyInstance, FastifySchema } from 'fastify'
import { RESPCAST_VERSION } from '../base/version.ts'
import { MOST_MESSAGES } from './publish/messages.ts'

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
  400: 'The request cannot be read, or a name is too long or reserved (BADREQUEST, ERR).',
  401: 'Nobody, or somebody who cannot log in (NOAUTH, WRONGPASS).',
  403: 'Not with these permissions, or not from this page (NOPERM, FORBIDDEN).',
  429: 'Too fast, or too many connections (TOOFAST, ERR). Retry-After says when to come back.',
  503: 'No room, or the upstream cannot be reached (NOROOM, TRYAGAIN).',
} as const

const PUBLISH_FAILURES = {
  ...FAILURES,
  413: 'The body is larger than http-max-payload (TOOLARGE).',
  415: 'The body is compressed (UNSUPPORTED).',
  422: 'The Idempotency-Key was used for another message (KEYREUSED).',
} as const

const PUBLISH_HEADERS = objectOf({
  'Idempotency-Key': {
    description:
      'Of two requests with the same key by the same user one publishes, and both have its answer.',
    type: 'string',
    minLength: 1,
    maxLength: 255,
  },
})

/** Serves `/openapi.json`, made by @fastify/swagger from the routes that are added afterwards. A page of any origin may read it. */
export async function serveOpenApi(app: FastifyInstance): Promise<void> {
  for (const [$id, schema] of Object.entries(SCHEMAS)) app.addSchema({ $id, ...schema })
  await app.register(fastifySwagger, {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'Respcast',
        version: RESPCAST_VERSION,
        description: 'Pub/Sub by requests: publishing, and messages as server-sent events.',
        license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
      },
      security: [{ token: [] }, { password: [] }],
      components: {
        securitySchemes: {
          token: { type: 'http', scheme: 'bearer', bearerFormat: 'JWT' },
          password: { type: 'http', scheme: 'basic', description: 'With ws-password-auth only.' },
        },
      },
    },
    refResolver: { buildLocalReference: ({ $id }) => $id as string },
    transform: ({ url, route }) => ({
      url: documentedUrl(url),
      schema: route.config?.respcastOperation ?? { hide: true },
    }),
  })
  app.get('/openapi.json', (_request, reply) =>
    reply.header('access-control-allow-origin', '*').send(app.swagger()),
  )
}

/** Names the wildcard of the publish route, which the router needs for channels with slashes. */
export function documentedUrl(url: string): string {
  return url.replace(/\*$/, ':channel')
}

/** `POST /publish/<channel>`. */
export const PUBLISH_ONE: FastifySchema = {
  operationId: 'publish',
  summary: 'Publishes one message.',
  params: objectOf({
    channel: {
      description: 'Any bytes, percent-encoded; slashes need not be.',
      type: 'string',
      minLength: 1,
    },
  }),
  headers: PUBLISH_HEADERS,
  consumes: ['*/*'],
  body: { description: 'The payload: any bytes.' },
  response: { 200: jsonOf('Published.', RECEIVERS), ...failuresOf(PUBLISH_FAILURES) },
}

/** `POST /publish`. */
export const PUBLISH_LIST: FastifySchema = {
  operationId: 'publishAll',
  summary: 'Publishes messages in their order.',
  headers: PUBLISH_HEADERS,
  body: { oneOf: [{ type: 'array', items: MESSAGE, maxItems: MOST_MESSAGES }, MESSAGE] },
  response: {
    200: jsonOf('The result of each.', {
      type: 'object',
      required: ['results'],
      properties: { results: { type: 'array', items: { oneOf: [RECEIVERS, ERROR] } } },
      additionalProperties: false,
    }),
    ...failuresOf(PUBLISH_FAILURES),
  },
}

/** `GET /events`. */
export const EVENTS: FastifySchema = {
  operationId: 'events',
  summary: 'Subscribes, to all of the names or to none, and streams the messages.',
  querystring: objectOf({
    channel: namesOf('Channels: any bytes, percent-encoded.'),
    pattern: namesOf('Patterns, as of PSUBSCRIBE.'),
    login: {
      description: 'Asks for no names: the stream tells of the login only.',
      type: 'string',
      maxLength: 0,
    },
    progress: {
      description: 'Asks for comments that say up to when all messages were sent.',
      type: 'string',
      maxLength: 0,
    },
    token: { description: 'A token, with ws-token-query only.', type: 'string' },
  }),
  response: {
    200: {
      description:
        'A message is an event without a name, whose data is a MessageEvent in JSON. Other events: subscribed, unsubscribed, token, gap, close. With Accept: text/event-stream, a temporary rejection is a stream of one close event with a retry field.',
      content: { 'text/event-stream': { schema: { type: 'string' } } },
    },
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
        additionalProperties: false,
      },
    },
    additionalProperties: false,
  },
  Receivers: {
    type: 'object',
    required: ['receivers'],
    properties: {
      receivers: { type: 'integer', minimum: 0, description: 'As PUBLISH counts them.' },
    },
    additionalProperties: false,
  },
  Message: {
    type: 'object',
    properties: textOrBytes('channel', 'payload'),
    oneOf: eitherOf('channel', 'payload'),
  },
  MessageEvent: {
    type: 'object',
    properties: textOrBytes('pattern', 'channel', 'payload'),
    oneOf: eitherOf('channel', 'payload'),
    additionalProperties: false,
  },
} satisfies Record<string, Json>

function jsonOf(description: string, schema: Json): Json {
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
