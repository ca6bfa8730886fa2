import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { isNoSuchClient } from '../../../shared/protocol/texts.ts'
import { listOf, recordOf, textOf } from './reply.ts'

/** One gateway's reply to a command. */
export interface Answer {
  /** Both are empty where the console sees a single server. */
  readonly gateway: { readonly id: string; readonly name: string }
  readonly reply: RespValue
}

/** A gateway that has no reply, and the reason. */
interface Missing {
  readonly name: string
  readonly text: string
}

/** Reads the reply of RESPCAST FLEET. `errors` are the command's own, and `failures` those of gateways that did not run it. */
export function readFleetReply(value: RespValue): {
  readonly answers: readonly Answer[]
  readonly errors: readonly Missing[]
  readonly failures: readonly Missing[]
} {
  const answers: Answer[] = []
  const errors: Missing[] = []
  const failures: Missing[] = []
  for (const fields of listOf(value).map(recordOf)) {
    const text = (field: string): string => textOf(fields.get(field))
    const name = text('name')
    const reply = fields.get('reply')
    if (reply !== undefined) answers.push({ gateway: { id: text('id'), name }, reply })
    else if (fields.has('error')) errors.push({ name, text: text('error') })
    else failures.push({ name, text: text('failure') })
  }
  return { answers, errors, failures }
}

/** The error to show if all gateways returned one. Of a command about a connection, it is that of the gateway which has it. */
export function mainError(errors: readonly Missing[]): string | undefined {
  return (errors.find(({ text }) => !isNoSuchClient(text)) ?? errors[0])?.text
}

/** Adds up maps of counts. */
export function sumCounts(maps: readonly ReadonlyMap<string, number>[]): Map<string, number> {
  const sums = new Map<string, number>()
  for (const [name, count] of maps.flatMap((map) => [...map])) {
    sums.set(name, (sums.get(name) ?? 0) + count)
  }
  return sums
}
