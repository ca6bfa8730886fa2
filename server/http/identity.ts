import { createHash, randomUUID } from 'node:crypto'
import type { FastifyInstance } from 'fastify'
import type { Control } from '../control/control.ts'

/** In a request, a server's name to confirm. The response repeats it if it is of this fleet, and otherwise has the server's own. */
export const IDENTITY_HEADER = 'respcast-identity'

/** The parts of the server that {@link answerIdentity} uses. */
export interface IdentityHost {
  readonly control: Pick<Control, 'self' | 'nodes'>
}

/** Lets the command line recognize its own server behind a proxy, without a login. Every path answers, since a proxy may pass only one. */
export function answerIdentity(app: FastifyInstance, { control }: IdentityHost): void {
  const standaloneId = randomUUID()
  const nameOf = ({ id }: Control['self']): string =>
    createHash('sha256')
      .update(id || standaloneId)
      .digest('hex')
  app.addHook('onRequest', ({ headers }, reply, done) => {
    const asked = headers[IDENTITY_HEADER]
    if (asked !== undefined) {
      const node = control.nodes.find((each) => nameOf(each) === asked) ?? control.self
      void reply.header(IDENTITY_HEADER, nameOf(node))
    }
    done()
  })
}
