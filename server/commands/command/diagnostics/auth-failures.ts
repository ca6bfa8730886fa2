import { ADMIN, readOnly } from '../container.ts'
import type { ReadContext } from '../context.ts'
import { LISTING } from '../guards/description.ts'
import { writeField } from '../replies.ts'
import type { CommandData } from '../spec.ts'

function listFailures({ reply, server }: ReadContext): void {
  const logins = server.aclLog
    .list(Infinity)
    .flatMap(({ entryId, failures }) => (failures ? [{ entryId, failures }] : []))
  reply.array(logins.length)
  for (const { entryId, failures } of logins) {
    reply.map(2)
    writeField(reply, 'entry-id', entryId)
    reply.bulk('reasons')
    reply.map(failures.size)
    for (const [reason, count] of failures) writeField(reply, reason, count)
  }
}

/** RESPCAST AUTHFAILURES: why the logins in ACL LOG failed, which the client is never told. */
export const authfailures: CommandData = {
  ...ADMIN,
  since: '0.1.0',
  arity: 2,
  summary: 'Lists the reasons for the failed logins in the ACL log.',
  complexity: 'O(N) with N the number of entries in the ACL log.',
  guards: LISTING,
  ...readOnly(listFailures),
}
