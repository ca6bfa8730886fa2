// The entry point `respcast` on an edge runtime. The real one would fail there with an error about a module of Node.js.

import { RespcastError } from './foundation/base/errors.ts'
import { needsSeparateServer } from './host/embedding/framework/separate-server.ts'

export { BackendError } from '../shared/operations/error.ts'
export { RespcastError }

function reject(): never {
  throw new RespcastError('ERR_CONFIG', needsSeparateServer('an edge runtime'))
}

export { reject as attach, reject as embed, reject as respcast, reject as default }
