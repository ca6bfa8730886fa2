import { options, type ComponentChildren } from 'preact'
import { showText } from '../model/format.ts'

/** Properties that are shown or read aloud. Values of fields are not among them: they are sent as they are. */
const SHOWN = ['children', 'title', 'aria-label'] as const

/**
 * Escapes characters that do not show, or that reorder what does, in all text that the page renders. Strangers choose many of
 * the names here, and no view can forget this.
 */
export function escapeAllText(): void {
  const next = options.vnode?.bind(options)
  options.vnode = (vnode) => {
    if (vnode.type !== null) {
      const props: Partial<Record<(typeof SHOWN)[number], ComponentChildren>> = vnode.props
      for (const name of SHOWN) if (props[name]) props[name] = escaped(props[name])
    }
    next?.(vnode)
  }
}

function escaped(content: ComponentChildren): ComponentChildren {
  if (typeof content === 'string') return showText(content)
  return Array.isArray(content) ? content.map(escaped) : content
}
