import { connectionOf } from '../../../backend/settings.ts'
import { Transport } from '../../../backend/transport.ts'
import { normalized } from '../../../../shared/operations/normalize.ts'
import {
  operationOf,
  type OperationName,
  type ResultOf,
} from '../../../../shared/operations/table.ts'
import { TIMEOUT_MS } from './connection.ts'
import type { Login } from './credentials.ts'

type Fields = Record<string, unknown>

/** The URLs of a backend API, and the login there. */
export interface Api extends Login {
  readonly url: readonly string[]
}

/** Runs an operation. Unlike the methods of `respcast/backend`, it leaves a cutoff to the server's clock. @throws {BackendError} */
export function invoke<Name extends OperationName>(
  api: Api,
  name: Name,
  input: Fields,
): Promise<ResultOf<Name>> {
  const connection = {
    ...connectionOf({ ...api, timeoutMs: TIMEOUT_MS }),
    timeoutOption: undefined,
  }
  return new Transport(connection).invoke(
    name,
    normalized(operationOf(name).input, input) as Fields,
    {},
  ) as Promise<ResultOf<Name>>
}
