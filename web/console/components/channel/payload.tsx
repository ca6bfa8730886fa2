import { useState } from 'preact/hooks'
import { headOf } from '../../model/reply.ts'

/** A message shows at most this much until it is expanded. */
const CLAMP_LINES = 8
const CLAMP_CHARACTERS = 320

/** A formatted payload, with a button to expand a long one. */
export function Payload({ text }: { readonly text: string }) {
  const [isExpanded, setExpanded] = useState(false)
  const head = headOf(text, CLAMP_CHARACTERS).split('\n', CLAMP_LINES).join('\n')
  const isLong = head.length < text.length
  return (
    <>
      <pre>{isLong && !isExpanded ? `${head} …` : text}</pre>
      {isLong && (
        <button
          type="button"
          class="small"
          aria-expanded={isExpanded}
          onClick={() => setExpanded(!isExpanded)}
        >
          {isExpanded ? 'Show less' : 'Show more'}
        </button>
      )}
    </>
  )
}
