import { RespReader } from '../../../../shared/protocol/resp/reader.ts'
import { textOf } from '../../../../shared/protocol/resp/shape.ts'
import { isPush, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { SEQUENCE_DIGITS } from './options.ts'

const BULK = String.raw`\$\d+\r\n[^\r]*\r\n`
const PAYLOAD = String.raw`\$\d+\r\n(\d{${SEQUENCE_DIGITS}})[^\r]*\r\n`

/** A whole delivery. A run's channels and payloads have no line breaks, so it cannot match inside another value. */
const DELIVERY = new RegExp(
  String.raw`>3\r\n\$7\r\nmessage\r\n${BULK}${PAYLOAD}|>5\r\n\$8\r\nxmessage\r\n${BULK}${PAYLOAD}${BULK}_\r\n`,
  'g',
)

/**
 * Returns the consumer of one subscriber's bytes, which throws on invalid RESP. Whole deliveries bypass the general parser, whose
 * copies would take most of the generator's CPU.
 */
export function deliveryReader(
  onMessage: (sequence: number) => void,
  onOther: (value: RespValue) => void,
): (chunk: Buffer) => void {
  const reader = new RespReader()
  const parse = (bytes: Buffer): void => {
    reader.push(bytes)
    for (let value = reader.next(); value !== undefined; value = reader.next()) {
      if (isPush(value) && /^x?message$/.test(textOf(value.items[0])))
        onMessage(Number(textOf(value.items[2]).slice(0, SEQUENCE_DIGITS)))
      else onOther(value)
    }
  }
  return (chunk) => {
    const text = chunk.toString('latin1')
    let at = (DELIVERY.lastIndex = 0)
    for (let match = DELIVERY.exec(text); match; match = DELIVERY.exec(text)) {
      if (match.index > at) parse(chunk.subarray(at, match.index))
      at = DELIVERY.lastIndex
      onMessage(Number(match[1] ?? match[2]))
    }
    if (at < chunk.length) parse(chunk.subarray(at))
  }
}
