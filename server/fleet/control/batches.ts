import { asciiJson } from '../../foundation/base/ascii-json.ts'
import type { Register } from './register.ts'

/** Limits of one batch. The upstream blocks while it writes a batch, and rejects an entry above 2 MB. */
const MAX_REGISTERS = 250
const MAX_BYTES = 524_288

/** Splits registers, in order, into batches that each fit one log entry. A register above the byte limit is a batch of its own. */
export function* batchesOf(registers: readonly Register[]): Generator<Register[]> {
  let batch: Register[] = []
  let bytes = 0
  for (const register of registers) {
    const size = asciiJson(register).length
    if (batch.length === MAX_REGISTERS || (batch.length > 0 && bytes + size > MAX_BYTES)) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(register)
    bytes += size
  }
  if (batch.length > 0) yield batch
}
