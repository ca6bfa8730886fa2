import { DEFAULT_ISSUER, subjectOf, userOf } from '../../../../shared/protocol/subject.ts'
import { NO_SUCH_CLIENT_ID } from '../../../../shared/protocol/texts.ts'
import { factsOf, type TokenFacts } from '../../../access/auth/recent-users.ts'
import { fromByteString, toByteString } from '../../../foundation/base/byte-string.ts'
import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { Request } from '../../../core/resp/request.ts'
import { effectivePermissions } from '../../../access/token/explain/effective.ts'
import { issuerLabel } from '../../../access/token/revoke/revocation.ts'
import * as arg from '../argument.ts'
import { parseIdArgument } from '../arguments.ts'
import { ADMIN, readOnly } from '../container.ts'
import type { ReadContext } from '../context.ts'
import { LISTING } from '../guards/description.ts'
import { writeBulks, writeField, writeFields } from '../replies.ts'
import type { CommandData, CommandRecord } from '../spec.ts'

/** Most users that RESPCAST SEEN lists. */
const LISTED_SEEN = 20

/** Most sessions whose tokens RESPCAST USER lists. */
const LISTED_TOKENS = 100

/** RESPCAST USER <name>: a token user's current or last tokens, last rejected login, and the cutoff that covers all tokens so far. */
function tokenUser({ reply, server }: ReadContext, request: Request): void {
  const subject = subjectOf(request.text(2)) ?? { sub: request.text(2), issuer: DEFAULT_ISSUER }
  const name = userOf(subject)
  const issuer = issuersOf(server.config).find(({ alias }) => issuerLabel(alias) === subject.issuer)
  const cutoffMs = issuer && Math.ceil(server.sharedClock.wallMs() + issuer.leewaySeconds * 1000)
  const recent = server.login.recentUsers.get(name)
  const tokens: TokenFacts[] = []
  for (const client of server.clients.ofUser(name)) {
    const grant = server.tokens.grantOf(client)
    if (grant && tokens.push(factsOf(grant)) === LISTED_TOKENS) break
  }
  if (recent?.token) tokens.push(recent.token)
  reply.map(6)
  writeField(reply, 'cutoff', cutoffMs)
  writeField(reply, 'seen-at', recent && Math.floor(recent.seenAtMs))
  writeField(reply, 'ending', recent?.ending && toByteString(recent.ending))
  writeField(reply, 'rejected-at', recent?.rejection && Math.floor(recent.rejection.atMs))
  writeField(reply, 'rejection', recent?.rejection?.reason)
  reply.bulk('tokens')
  reply.array(tokens.length)
  for (const { issuedAtMs, names } of tokens) {
    reply.map(2)
    writeField(reply, 'issued-at', Math.ceil(issuedAtMs))
    reply.bulk('names')
    writeBulks(
      reply,
      names.map((pair) => pair.join(' ')),
    )
  }
}

/** RESPCAST SEEN <text>: the recently disconnected or rejected token users whose name contains the text, ignoring case. */
function seen({ reply, server }: ReadContext, request: Request): void {
  const folded = (bytes: string): string => fromByteString(bytes).toLowerCase()
  const text = folded(request.text(2))
  const names = server.login.recentUsers.names().filter((name) => folded(name).includes(text))
  writeBulks(reply, names.slice(0, LISTED_SEEN))
}

/** RESPCAST PERMISSIONS <id>: the channels that a token session can use, and the grants that its ceilings remove. */
function permissions({ reply, server }: ReadContext, request: Request): void {
  const id = parseIdArgument(request.text(2))
  if (id === undefined) return reply.error('ERR Invalid client ID')
  const client = server.clients.get(id)
  if (client === undefined) return reply.error(NO_SUCH_CLIENT_ID)
  if (!client.identity.token) return reply.error('ERR The client is not logged in with a token')
  const { channels, removals } = effectivePermissions(
    server.table.catalog,
    client.identity,
    client.overlay,
  )
  reply.map(2)
  reply.bulk('channels')
  reply.map(Object.keys(channels).length)
  for (const [action, patterns] of Object.entries(channels)) {
    reply.bulk(action)
    writeBulks(reply, patterns)
  }
  reply.bulk('removals')
  reply.array(removals.length)
  for (const { ceiling, action, pattern, isPartial } of removals) {
    writeFields(reply, Object.entries({ ceiling, action, pattern, partial: isPartial ? 1 : 0 }))
  }
}

const COMMON = { ...ADMIN, since: '0.3.0' } as const satisfies Partial<CommandData>

/** The subcommands of RESPCAST that describe token users. */
export const TOKEN_USERS: CommandRecord = {
  permissions: {
    ...COMMON,
    arity: 3,
    syntax: '<client-id>',
    arguments: [arg.integer('client-id')],
    summary: 'Lists the channels that a token session can use under its ceilings.',
    complexity: 'O(N*M) with N the patterns of the token and M those of its ceilings.',
    guards: LISTING,
    ...readOnly(permissions),
  },
  seen: {
    ...COMMON,
    arity: 3,
    syntax: '<text>',
    arguments: [arg.string('text')],
    summary: 'Searches the token users that recently disconnected or were rejected.',
    complexity: 'O(N) with N the number of remembered users, at most 1,000.',
    guards: LISTING,
    ...readOnly(seen),
  },
  user: {
    ...COMMON,
    arity: 3,
    syntax: '<username>',
    arguments: [arg.string('username')],
    summary: 'Describes the tokens and the last rejected login of a token user.',
    complexity: 'O(N) with N the number of its sessions.',
    guards: LISTING,
    ...readOnly(tokenUser),
  },
}
