import { escapeInvisible } from '../../../shared/base/words.ts'
import { asciiJson } from './ascii-json.ts'

/**
 * Escapes the characters of a JSON text that could control a terminal or reorder a line. It parses to the same value.
 * `JSON.stringify` alone leaves DEL, C1 and bidi controls as they are.
 */
export function visibleJson(json: string): string {
  return escapeInvisible(json, (char) => (char === '\n' ? char : asciiJson(char).slice(1, -1)))
}
