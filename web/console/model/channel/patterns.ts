import { byteString } from '../../../../shared/base/bytes.ts'
import type { Answer } from '../answers.ts'
import { bytesOf, numberOf, pairsOf } from '../reply.ts'

interface Pattern {
  readonly name: Uint8Array
  readonly subscribers: number
}

/** Merges the gateways' replies to RESPCAST PATTERNS. Names are compared as bytes, because they need not be UTF-8. */
export function mergePatterns(answers: readonly Answer[]): readonly Pattern[] {
  const patterns = new Map<string, Pattern>()
  for (const [pattern, count] of answers.flatMap(({ reply }) => pairsOf(reply))) {
    const name = bytesOf(pattern)
    const key = byteString(name)
    const subscribers = (patterns.get(key)?.subscribers ?? 0) + (numberOf(count) ?? 0)
    patterns.set(key, { name, subscribers })
  }
  return [...patterns.values()]
}
