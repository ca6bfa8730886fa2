import { createHash } from 'node:crypto'
import { IDS_PER_NODE } from '../../../../shared/base/id.ts'
import { asciiJson } from '../../../foundation/base/ascii-json.ts'
import { idOffset } from '../../../fleet/control/membership/node.ts'
import type { Revocation } from './revocation.ts'

/** Gateway numbers are below this. Derived ids use the next as many numbers, which keeps them safe integers. */
const NODE_NUMBERS = 4_096

/** Reports whether two records are the same revocation. Either may list keys that the other does not. */
export function isSameOrder(one: Revocation, other: Revocation): boolean {
  return identityOf(one) === identityOf(other)
}

/** Moves a record that lost its id to another record. The new id is a hash of the record, so all gateways that move it agree on it. */
export function withDerivedId(record: Revocation): Revocation {
  const hash = createHash('sha256').update(identityOf(record)).digest()
  const number = NODE_NUMBERS + (hash.readUInt16BE(0) % NODE_NUMBERS)
  const counter = idOffset(hash.readUIntBE(2, 6) / 2 ** 48)
  return { ...record, id: number * IDS_PER_NODE + counter }
}

function identityOf(record: Revocation): string {
  return asciiJson({ ...record, keys: undefined })
}
