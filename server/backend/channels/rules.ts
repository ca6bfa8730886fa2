import { compileGlob } from '../../../shared/base/glob.ts'
import { yesOrNo } from '../../../shared/operations/fields.ts'
import type { Template } from './template.ts'
import type { HistoryOptions } from './types.ts'

/** Reports whether a declaration promises a `subject` in the messages of pages. */
export function needsSender({ history, publish }: Template): boolean {
  if (!history) return false
  return (history === true ? undefined : history.sender) ?? Boolean(publish)
}

/**
 * The words of the `history` lines of declared channels. The first matching rule applies, and a `*` also matches colons. So templates
 * with more segments come first, and one without history gets `count 0` if the rule of a shorter one would keep its messages.
 */
export function historyRules(templates: readonly Template[]): Map<Template, string[]> {
  const rules = new Map<Template, string[]>()
  for (const template of templates.toSorted((a, b) => b.segments.length - a.segments.length)) {
    const { glob, history, segments } = template
    const isShadowed = templates.some(
      (other) =>
        other.history &&
        other.segments.length < segments.length &&
        compileGlob(other.glob).mayOverlap(compileGlob(glob)),
    )
    if (!history && !isShadowed) continue
    const given: HistoryOptions = history === true ? {} : history || { count: 0 }
    // Receivers cannot trust a name in a page's payload.
    const options = Object.entries({ ...given, sender: given.sender ?? (template.publish && true) })
    const words = options.flatMap(([name, value]: [string, number | boolean | undefined]) =>
      value === undefined ? [] : [name, typeof value === 'number' ? `${value}` : yesOrNo(value)],
    )
    rules.set(template, [glob, ...words])
  }
  return rules
}
