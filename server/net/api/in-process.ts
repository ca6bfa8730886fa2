import { checkCall } from '../../backend/checks.ts'
import { BackendError } from '../../../shared/operations/error.ts'
import type { Invoke } from '../../../shared/operations/methods.ts'
import { operationOf } from '../../../shared/operations/table.ts'
import type { CommandCatalog } from '../../access/acl/catalog.ts'
import { unrestrictedUser } from '../../access/acl/rules.ts'
import { toByteString } from '../../foundation/base/byte-string.ts'
import type { Timer } from '../../foundation/base/clock.ts'
import type { Scheduler } from '../../foundation/base/scheduler.ts'
import type { Startup } from '../../foundation/base/startup.ts'
import { CLOSES } from '../../access/client/close.ts'
import type { OutageNotices } from '../../access/client/outage-notice.ts'
import type { Followers } from '../../history/followers.ts'
import type { Admission } from '../transport/admission.ts'
import { connectBackend, type ReceptionHost } from '../transport/reception.ts'
import { CallerLink } from './link.ts'
import { prepareOperations } from './run.ts'

/** The application's name in the audit log, and the owner of its publish ids. */
const APPLICATION = 'app.respcast'

const PEER = {
  listener: 'admin',
  address: 'application:0',
  localAddress: 'application:0',
  origin: undefined,
} as const

/** The default time limit of a call, in addition to its operation's own wait. */
const TIMEOUT_MS = 30_000

/** The parts of the server that an application's calls use. */
export interface InProcessHost extends ReceptionHost {
  readonly admission: Pick<Admission, 'closing'>
  readonly followers: Pick<Followers, 'expectBurst'>
  readonly outageNotices: Pick<OutageNotices, 'publishFailed'>
  readonly scheduler: Scheduler
  readonly startup: Pick<Startup, 'pending'>
  readonly table: { readonly catalog: CommandCatalog }
}

/** Runs operations for an embedding application, with all permissions. Each call has its own client, so a long poll delays no other. */
export function invokeInProcess(host: InProcessHost, actor = APPLICATION): Invoke {
  const user = unrestrictedUser(host.table.catalog, actor)
  return async (name, input, { signal, timeoutMs }) => {
    checkCall(input, { signal, timeoutMs })
    const operation = operationOf(name)
    const validate = await prepareOperations()
    validate(operation.input, input)
    const limitMs = timeoutMs ?? TIMEOUT_MS + (operation.waitMs?.(input) ?? 0)
    signal?.throwIfAborted()
    if (host.admission.closing) throw stoppedError()
    if (name === 'publish') {
      for (const { channel = '' } of (input['messages'] ?? [input]) as { channel?: string }[])
        host.followers.expectBurst(toByteString(channel))
    }
    const caller = connectBackend(host, PEER)
    host.clients.setIdentity(caller.client, { user, ceilings: [], token: undefined })
    caller.client.authenticate()
    const link = new CallerLink(caller, host.scheduler)
    link.hasUpstream = host.config.text('upstream') !== ''
    let timer: Timer | undefined
    let abort = (): void => {}
    try {
      return await new Promise((resolve, reject) => {
        abort = () => reject(signal?.reason)
        signal?.addEventListener('abort', abort)
        timer = host.clock.after(limitMs, () => {
          const message = `${name} did not finish within ${limitMs} ms`
          reject(
            new BackendError({ code: 'TIMEOUT', message, retry: operation.repeat === undefined }),
          )
        })
        Promise.resolve(host.startup.pending)
          .then(() => operation.run(link, input))
          .then(resolve, reject)
      })
    } catch (error) {
      if (name === 'publish' && error instanceof BackendError)
        host.outageNotices.publishFailed(error)
      throw error
    } finally {
      timer?.cancel()
      signal?.removeEventListener('abort', abort)
      caller.client.close(CLOSES.quit)
    }
  }
}

/** The error of a call after the application has closed. */
export function stoppedError(): BackendError {
  return new BackendError({ code: 'STOPPED', message: 'the server has stopped', retry: false })
}
