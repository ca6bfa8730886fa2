import { normalized } from '../../../shared/operations/normalize.ts'
import type { Link } from '../../../shared/operations/operation.ts'
import { operationOf, type OperationName } from '../../../shared/operations/table.ts'
import { withRemedies } from './remedies.ts'
import { checkSizes, loadValidator, type Validator } from './validate.ts'

let validator: Validator | undefined

/** Loads what the first operation would otherwise wait for. */
export async function prepareOperations(): Promise<Validator> {
  return (validator ??= await loadValidator())
}

/**
 * Validates the arguments of an operation, and runs it. Nothing is sent for invalid ones.
 *
 * @throws {BackendError}
 */
export async function runOperation(
  name: OperationName,
  given: unknown,
  link: Link,
): Promise<Record<string, unknown>> {
  const operation = operationOf(name)
  const validate = validator ?? (await prepareOperations())
  checkSizes(operation.input, given)
  const input = normalized(operation.input, given)
  validate(operation.input, input)
  return operation.run(withRemedies(link, operation.commands), input as Record<string, unknown>)
}
