import { exactness } from '../../../../shared/operations/publish.ts'
import { OTHER_USER, USER_HEADER } from '../../../../shared/protocol/expected-user.ts'
import { MAX_ID_BYTES, RETRY_WINDOW_HEADER } from '../../../../shared/protocol/retry-window.ts'
import type { PublishAnswer } from '../../../fleet/broker/broker.ts'
import { digestOf, KEY_REUSED } from '../../../fleet/broker/once/once.ts'
import { PublishRequest, retryWindowMs } from '../../../commands/command/pubsub/publish-request.ts'
import { ArgumentList } from '../../../core/resp/request.ts'
import { messageOf } from '../channel-path.ts'
import type { ClientRoute, Exchange } from '../client-routes/route.ts'
import type { Entrance } from '../access/entrance.ts'
import { badRequest, failureOfLine, type Failure, isFailure } from '../failure.ts'
import type { HttpHost } from '../http-host.ts'
import { PUBLISH_LIST, PUBLISH_ONE } from '../openapi.ts'
import { percentDecoded } from '../percent.ts'
import { publishBy } from './answers.ts'
import { jsonAsUtf8 } from './charset.ts'
import { readMessages, type Message } from './messages.ts'

const PUBLISH = Buffer.from('PUBLISH')
const XPUBLISH = Buffer.from('XPUBLISH')
const XCHECK = Buffer.from('XCHECK')

type PublishEntrance = Entrance<Pick<HttpHost, 'broker'>>

type Answers = readonly PublishAnswer[]

/** `POST <path>/<channel>`, whose body is the payload, and `POST <path>` with messages in JSON. */
export function publishRoutes(entrance: PublishEntrance, path: string): ClientRoute[] {
  const exact = (): ReturnType<typeof exactness> =>
    exactness(entrance.core.config.text('upstream') === '')
  const one: ClientRoute<Message> = {
    kind: 'write',
    url: `${path}/*`,
    operation: PUBLISH_ONE,
    parse: (request, body) => messageOf(request, body, entrance),
    serve: async (message, exchange) => {
      const answers = await publish(entrance, [message], exchange)
      if (isFailure(answers)) return answers
      const [answer = 0] = answers
      return typeof answer === 'number'
        ? JSON.stringify(resultOf(answer, exact()))
        : failureOfLine(answer)
    },
  }
  const list: ClientRoute<readonly Message[]> = {
    kind: 'write',
    url: path,
    operation: PUBLISH_LIST,
    parse: ({ headers }, body) => {
      const json = jsonAsUtf8(body, headers['content-type'])
      if (isFailure(json)) return json
      const messages = readMessages(json)
      return typeof messages === 'string' ? badRequest(messages) : messages
    },
    cost: (messages) => messages.length,
    serve: async (messages, exchange) => {
      const answers = await publish(entrance, messages, exchange)
      if (isFailure(answers)) return answers
      void exchange.reply.send({ results: answers.map((answer) => resultOf(answer, exact())) })
      return undefined
    },
  }
  return [one, list]
}

async function publish(
  { core, tracing }: PublishEntrance,
  messages: readonly Message[],
  { request, reply, caller }: Exchange,
): Promise<Answers | Failure> {
  const publishAll = (commands: readonly ArgumentList[]): Promise<Answers> =>
    Promise.all(
      commands.map((command, at) => {
        const run = (): Promise<PublishAnswer> => publishBy(caller, command)
        return tracing?.publish('publish', messages[at] as Message, request, run) ?? run()
      }),
    )
  const user = request.headers[USER_HEADER]
  if (typeof user === 'string' && percentDecoded(user) !== caller.client.identity.user.name) {
    const message = 'the credentials are not those of the user in Respcast-User'
    return { status: 409, code: OTHER_USER, message }
  }
  const key = request.headers['idempotency-key']
  if (key !== undefined) void reply.header(RETRY_WINDOW_HEADER, retryWindowMs(core))
  const hasIds = key !== undefined && core.config.seconds('http-idempotency-window') > 0
  if (!hasIds && !messages[0]?.isCheck) {
    return publishAll(
      messages.map(({ channel, payload }) => new ArgumentList([PUBLISH, channel, payload])),
    )
  }
  if (typeof key !== 'string' || key === '' || key.length > MAX_ID_BYTES) {
    return badRequest(`Idempotency-Key must be 1 to ${MAX_ID_BYTES} characters long`)
  }
  const commands = commandsOf(Buffer.from(key, 'latin1'), messages)
  const answers = await publishAll(commands)
  if (answers.includes(KEY_REUSED)) {
    const message = 'this Idempotency-Key was already used for a different message'
    return { status: 422, code: 'KEYREUSED', message }
  }
  if (commands.some(({ isRepeat }) => isRepeat)) void reply.header('idempotent-replayed', 'true')
  return answers
}

/** All messages of a request share its key. For a single one, that is the same as XPUBLISH with the key as its id. */
function commandsOf(id: Buffer, messages: readonly Message[]): PublishRequest[] {
  const digest = digestOf(messages.flatMap(({ channel, payload }) => [channel, payload]))
  return messages.map(
    ({ channel, payload, isCheck }, index) =>
      new PublishRequest([isCheck ? XCHECK : XPUBLISH, id, channel, payload], {
        digest,
        index,
        count: messages.length,
      }),
  )
}

function resultOf(answer: PublishAnswer, exact: ReturnType<typeof exactness>): object {
  if (typeof answer === 'number') return { receivers: answer, ...exact }
  const { code, message } = failureOfLine(answer)
  return { error: { code, message } }
}
