import type { DecoderHost } from './decoder.ts'

/** Warns once if a page's schema changes or rejects a value, as the declared schema does when it gets its own output. */
export function secondRunWarning(): DecoderHost['validated'] {
  let hasWarned = false
  return (channel, input, result) => {
    if (hasWarned || !(result.issues || isChanged(input, result.value))) return
    hasWarned = true
    console.warn(
      `This page's schema ${result.issues ? 'rejected' : 'changed'} a message on ${channel}. If the channel declares the same schema, remove it from the page: its transforms have already run, and dates arrive as strings`,
    )
  }
}

/** Other keys or types, such as a date from its text, are the purpose of a page's schema. */
function isChanged(input: unknown, output: unknown): boolean {
  if (typeof input !== typeof output) return false
  if (typeof input !== 'object') return input !== output
  return Object.entries(input ?? {}).some(([key, value]) =>
    isChanged(value, Reflect.get(Object(output), key)),
  )
}
