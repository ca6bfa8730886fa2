import { compileGlob, readGlob } from '../../../../shared/base/glob.ts'

/** One position of a glob: a star, or the bytes that it accepts. */
type Token = 'star' | readonly boolean[]

/** The positions that a glob can be at after some input. */
type Positions = readonly number[]

/** Globs with many stars have exponentially many states. Beyond this number the answer is "not covered". */
const MAX_STATES = 2_000

/** Each byte of a glob costs a table of 256 entries, so longer ones are left out. */
const MAX_GLOB_BYTES = 1_024

const BYTES = Array.from({ length: 256 }, (_, byte) => byte)

/**
 * Reports whether every name that `glob` matches is also matched by one of `others`. It runs all globs as automata, and searches for a
 * name that only `glob` accepts.
 *
 * @param glob A byte string, as are the others.
 */
export function isCovered(glob: string, others: readonly string[]): boolean {
  if (others.includes(glob)) return true
  if (glob.length > MAX_GLOB_BYTES) return false
  const globs = [glob, ...others].filter(({ length }) => length <= MAX_GLOB_BYTES).map(tokensOf)
  const bytes = distinctBytes(globs.flat())
  const queue = [globs.map((tokens) => skipStars(tokens, [0]))]
  const seen = new Set<string>()
  for (const state of queue) {
    for (const byte of bytes) {
      if (advance(globs[0] ?? [], state[0] ?? [], byte).length === 0) continue
      const next = globs.map((tokens, at) => advance(tokens, state[at] ?? [], byte))
      const key = next.join(';')
      if (seen.has(key)) continue
      const [isMatch, ...byOthers] = globs.map(({ length }, at) => next[at]?.includes(length))
      if ((isMatch && !byOthers.includes(true)) || seen.size >= MAX_STATES) return false
      seen.add(key)
      queue.push(next)
    }
  }
  return true
}

function advance(tokens: readonly Token[], positions: Positions, byte: number): Positions {
  const moved = positions.flatMap((at) => {
    const token = tokens[at]
    if (token === 'star') return [at]
    return token?.[byte] ? [at + 1] : []
  })
  return skipStars(tokens, moved)
}

/** Adds the positions after stars, which may match nothing. */
function skipStars(tokens: readonly Token[], positions: Positions): Positions {
  const all = new Set(positions)
  for (const at of all) if (tokens[at] === 'star') all.add(at + 1)
  return [...all].toSorted((a, b) => a - b)
}

/** One byte of each group that the tokens cannot tell apart. */
function distinctBytes(tokens: readonly Token[]): number[] {
  const sets = tokens.filter((token) => token !== 'star')
  const groups = BYTES.map((byte) => [sets.map((set) => Number(set[byte])).join(''), byte] as const)
  return [...new Map(groups).values()]
}

function tokensOf(glob: string): Token[] {
  const tokens: Token[] = []
  const char = String.fromCharCode
  // A class is written out again and compiled, so that its quirks stay in the matcher.
  let text = ''
  readGlob(glob, {
    literal: (byte) => tokens.push(BYTES.map((each) => each === byte)),
    any: () => tokens.push(BYTES.map(() => true)),
    star: () => tokens.push('star'),
    beginClass: (negated) => (text = negated ? '[^' : '['),
    member: (byte) => (text += `\\${char(byte)}`),
    range: (from, to) => (text += `${char(from)}-${char(to)}`),
    endClass: () => {
      const compiled = compileGlob(`${text}]`)
      tokens.push(BYTES.map((byte) => compiled.matches(char(byte))))
    },
  })
  return tokens
}
