import { Dice } from '../../support/model/dice.ts'

/** The backend runs these within a request. `invalid` has input that is not JSON. */
const SERVER_TOOLS = ['plain', 'failing', 'preliminary', 'dynamic', 'invalid']
/** These end a request: the page runs them, its user fills in a form, or its user decides on an approval. */
const PAGE_TOOLS = ['client', 'clientFailing', 'form', 'granted', 'denied']
const CONTENT = ['text', 'reasoning', 'url', 'document', 'file', 'provider']
const EXTRAS = ['data', 'dataWithId', 'transient', 'metadata']
const ENDINGS = ['stop', 'errorPart', 'rejection', 'brokenStream']
const WORDS = ['a', ' the', 'é', '😀', '\n', '"', '']

/** Everything that an answer can have. */
export const FEATURES = [...SERVER_TOOLS, ...PAGE_TOOLS, ...CONTENT, ...EXTRAS, ...ENDINGS]

/** Short answers that have every feature between them. */
export const COVERING_SEEDS = [34, 39, 55, 76]

/**
 * Generates what a model does in each call of one answer. Parts of the type `extra` hold a chunk that the application writes itself.
 *
 * @returns `steps`, the chunks that come `before` the model's, and the `features` that were drawn.
 */
export function scriptOf(seed) {
  const dice = new Dice(seed)
  const features = new Set()
  let count = 0

  function draw(list) {
    const unused = list.filter((name) => !features.has(name))
    const feature = dice.pick(unused.length > 0 ? unused : list)
    features.add(feature)
    return feature
  }

  const signed = () => (dice.oneIn(3) ? { providerMetadata: { mock: { n: count++ } } } : {})

  function prose(kind, id) {
    const delta = () => ({ type: `${kind}-delta`, id, delta: dice.pick(WORDS), ...signed() })
    return [
      { type: `${kind}-start`, id, ...signed() },
      ...dice.several(1, 3, delta),
      { type: `${kind}-end`, id, ...signed() },
    ]
  }

  function call(toolName, more = {}) {
    const id = `${toolName}-${count++}`
    const input = toolName === 'invalid' ? '{"word":' : JSON.stringify({ word: dice.pick(WORDS) })
    const whole = { type: 'tool-call', toolCallId: id, toolName, input, ...more, ...signed() }
    if (dice.oneIn(2)) return [whole]
    const cut = 1 + dice.below(8)
    return [
      { type: 'tool-input-start', id, toolName, ...more },
      { type: 'tool-input-delta', id, delta: input.slice(0, cut) },
      { type: 'tool-input-delta', id, delta: input.slice(cut) },
      { type: 'tool-input-end', id },
      whole,
    ]
  }

  /** As with real providers, each step uses the same ids for its text again. */
  function content(kind, index) {
    if (kind === 'text' || kind === 'reasoning') return prose(kind, String(index))
    if (kind === 'file') return [{ type: 'file', mediaType: 'image/png', data: 'AAEC' }]
    if (kind === 'provider') {
      const parts = call(kind, { providerExecuted: true })
      const { toolCallId } = parts.at(-1)
      return [...parts, { type: 'tool-result', toolCallId, toolName: kind, result: 1, ...signed() }]
    }
    const source = { type: 'source', sourceType: kind, id: `source-${count++}`, title: 'Title' }
    return [{ ...source, url: 'https://source.test/', mediaType: 'text/plain', ...signed() }]
  }

  function extra(kind) {
    const data = count++
    if (kind === 'data') return [{ type: 'data-note', data }]
    if (kind === 'transient') return [{ type: 'data-notice', data, transient: true }]
    if (kind === 'metadata')
      return [{ type: 'message-metadata', messageMetadata: { nested: { [data]: true } } }]
    return [data, count++].map((value) => ({ type: 'data-progress', id: 'bar', data: value }))
  }

  function interleave(blocks) {
    const parts = []
    for (let open = blocks; open.length > 0; open = open.filter(({ length }) => length > 0))
      parts.push(dice.pick(open).shift())
    return parts
  }

  function step(tools, ending) {
    if (ending === 'rejection') return { parts: [], ending }
    const blocks = [
      ...dice.several(tools.length > 0 ? 0 : 1, 2, () => draw(CONTENT)).map(content),
      ...(dice.oneIn(3) ? [content(draw(['text']), 2)] : []),
      ...dice.several(0, 1, () => extra(draw(EXTRAS)).map((chunk) => ({ type: 'extra', chunk }))),
      ...tools.map((name) => call(name)),
    ]
    const parts = dice.oneIn(2) ? interleave(blocks) : blocks.flat()
    const isCut = ending === 'errorPart' || ending === 'brokenStream'
    return { parts: isCut ? parts.slice(0, 1 + dice.below(parts.length)) : parts, ending }
  }

  const tools = () => dice.several(1, 3, () => draw([...SERVER_TOOLS, ...PAGE_TOOLS]))
  const steps = dice.several(0, 3, () => step(tools(), 'tool-calls'))
  steps.push(step([], draw(dice.oneIn(2) ? ['stop'] : ENDINGS)))
  const before = dice.oneIn(4) ? extra(draw(EXTRAS)) : []
  return { steps, before, features, hasMetadata: dice.oneIn(2), hasHistory: dice.oneIn(2) }
}
