// The grammar of a list in a variable or a flag of `respcast init`: items between commas or white space, or a JSON array. Anything else
// is an error, and is never read as more items.

/** The remedy for a list that {@link readList} rejects. */
export const LIST_FORM = 'Write a,b or a JSON array such as ["a","b"], without comments.'

/** One pair of quotes, which `docker run --env-file` keeps. */
const OUTER_QUOTES = /^"([^"\\]*)"$|^'([^'\\]*)'$/

const ITEM = /"([^"\\]*)"(?![^\t-\r ,])|'([^'\\]*)'(?![^\t-\r ,])|[^\t-\r ,]+/g

/** A variable of a shell or a template that was not expanded. `$SYS` is a usual channel name. */
export const UNEXPANDED = /\$[{(]|\{\{|%[A-Z_]{3,}%|(?:^|\/\/)\$(?!SYS)[A-Z]|^<\w/

/** The value of a switch, which is valid as a name too. */
export const SWITCH = /^(yes|no|on|off|true|false)$/i

/** Quotes, separators and assignments. */
const FOREIGN = /["'`“”‘’,;\s]|^RESPCAST_|^[A-Z_]+(?:=|:$)|^[#-]$|\*\\[nr]/

/** Brackets around a whole item are a list, unless they hold an IPv6 address. */
const BRACKETED = /^\[(?![\da-f]*:[\da-f:.]+(?:%\w+)?\])[^\]]*\]$/i

/** White space without a comma, as in a sentence. */
const WORDS = /[^\s,]\s+[^\s,]/

/** Among other words, these start a comment or a bullet. */
const MARKER = /^(?:#|\/\/|\/\*$|[-–—]+$)/

/** Reports whether a name or pattern seems to contain the syntax of another format. */
export function hasForeignSyntax(item: string): boolean {
  const bare = item.replaceAll(/\\[^nr]/g, '')
  const isOpen = ['()', '[]', '{}'].some(
    ([open = '', close = '']) => bare.includes(open) !== bare.includes(close),
  )
  return isOpen || [FOREIGN, UNEXPANDED, BRACKETED].some((pattern) => pattern.test(bare))
}

/** @returns The items, or the reason why there are none. It never repeats the text, because a paste may include a secret. */
export function readList(text: string): string[] | string {
  const list = (OUTER_QUOTES.exec(text.trim())?.slice(1).join('') ?? text).trim()
  if (/^\[\s*["\]]/.test(list)) return readArray(list)
  const hasWords = WORDS.test(list)
  const items: string[] = []
  for (const [word, double, single] of list.matchAll(ITEM)) {
    const quoted = double ?? single
    if (quoted === undefined && (hasForeignSyntax(word) || (hasWords && MARKER.test(word))))
      return `item ${items.length + 1} is part of a comment, a variable or another syntax`
    items.push(quoted ?? word)
  }
  return items.filter((item) => item !== '')
}

/** Reads channel patterns or origins, where a stray `*` would allow everything. @returns As {@link readList}. */
export function readPatterns(text: string): string[] | string {
  const items = readList(text)
  if (typeof items === 'string') return items
  if (items.some((item) => /[\0- ]/.test(item)))
    return 'an item has white space or a control character'
  return items.length > 1 && WORDS.test(text) && items.some((item) => /^&?\*$/.test(item))
    ? 'a lone * among other words would allow everything'
    : items
}

/** Reports whether the words of a list in a file or a flag have brackets, a variable's name or a comment, which would be items. */
export function isForeignList(words: readonly string[]): boolean {
  const text = words.map((word) => word.replaceAll(' ', '_')).join(' ')
  return (
    BRACKETED.test(text) || /^RESPCAST_\w+[=:]|(?:^| )(?:\/\/\w*|--|;) | \(\w+ [^()]*\)/.test(text)
  )
}

function readArray(json: string): string[] | string {
  try {
    const items = JSON.parse(json) as unknown[]
    if (items.every((item) => typeof item === 'string' && item !== '')) return items as string[]
  } catch {
    // The parser's message would quote the text.
  }
  return 'it is not a valid JSON array of strings'
}
