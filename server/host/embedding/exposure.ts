// Without `http-bind`, the application's address is unknown until it listens. A configuration that is safe on a public interface runs
// anywhere, with the public limits. Any other runs as a loopback configuration, and holds the application to loopback.

import type { FastifyInstance } from 'fastify'
import { readUsers } from '../../access/acl/startup.ts'
import { trialAcl } from '../assembly/trial-acl.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { listensOnTcp } from '../../foundation/config/listeners.ts'
import type { LoadedConfig } from '../../foundation/config/load.ts'
import { Config } from '../../foundation/config/store.ts'
import { addValidators } from '../../foundation/config/validators.ts'
import { implying } from './config.ts'
import { publicAddressOf, rejectPublicListener } from './host/listener.ts'

/** The configuration to run with, and the reason if the application must stay on loopback. */
export function exposureOf(loaded: LoadedConfig): { config: Config; unsafe?: RespcastError } {
  const config = new Config(loaded)
  if (config.source('http-bind').kind !== 'default') return { config }
  const exposed = new Config(implying(loaded, { 'http-bind': '*' }))
  const trial = exposed.copy()
  addValidators(trial)
  try {
    trial.check()
    // Only then can the user `default` be open.
    if (listensOnTcp(trial) && trial.text('requirepass') === '') readUsers(trialAcl(trial))
    return { config: exposed }
  } catch (unsafe) {
    if (!(unsafe instanceof RespcastError)) throw unsafe
    return { config, unsafe }
  }
}

/** @param onPublic Stops Respcast. @throws RespcastError The application is on a public interface already. */
export function holdToLoopback(
  app: FastifyInstance,
  cause: RespcastError,
  onPublic: (error: RespcastError) => Promise<void>,
): void {
  const errorAt = (address: string): RespcastError => {
    const problem = `the application listens on ${address}, a public interface, and the configuration is only safe on loopback (host 127.0.0.1)`
    return new RespcastError(cause.code, `${problem}: ${cause.message}`, { cause })
  }
  const current = publicAddressOf(app.server)
  if (current !== undefined) throw errorAt(current)
  const endCheck = rejectPublicListener(app.server, async (address) => {
    const error = errorAt(address)
    await onPublic(error)
    return error
  })
  app.addHook('onClose', async () => endCheck())
}
