import { expect, test } from 'vitest'
import { deliveryReader } from '../../../../../server/host/cli/bench/delivery-reader.ts'

test('reads the same values in the same order wherever the stream is split', () => {
  const bytes = Buffer.from(
    [
      '>3 $7 message $1 c $10 0000000199 ',
      '+OK ',
      '>5 $8 xmessage $1 c $8 00000002 $3 1-2 _ ',
      '>5 $8 xmessage $1 c $8 00000003 $3 1-3 $3 ann ',
      '>3 $7 message $1 c $5 probe ',
      '>3 $7 message $1 c $8 00000004 ',
    ]
      .join('')
      .replaceAll(' ', '\r\n'),
  )
  for (let at = 0; at < bytes.length; at++) {
    const seen: unknown[] = []
    const note = (value: unknown): void => void seen.push(value)
    const read = deliveryReader(note, note)
    read(bytes.subarray(0, at))
    read(bytes.subarray(at))
    expect(seen).toEqual([1, 'OK', 2, 3, NaN, 4])
  }
})
