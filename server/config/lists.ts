// Lists as people type or paste them into a variable or a flag.

const QUOTED = /^(?:"([^"]*)"|'([^']*)'|`([^`]*)`|“([^”]*)”|‘([^’]*)’)$/

/** A `#` that touches a word is part of a name, as in `#general` and `lang:c#`. */
const COMMENT = /(?<=^|[ ,"'])(?:#+|\/\/) .*|(?<=[^,] |\n)#+$|^#+(?=\n)/gm

/** Brackets around the whole text, unlike those of `[ab]:[12]`. */
const BRACKETED = /^\[((?:[^[\]]|\[[^[\]]*\])*)\],?$/

const ASSIGNMENT = /(?:^|[\s,"'])(?:RESPCAST_\w+|REDIS_URL|[A-Z_]*(?:CHANNELS|ORIGINS?))(?: ?=|: )/

/** `$SYS` is a usual channel name. */
const UNEXPANDED =
  /\$[{(]|\{\{[ .]|^\{\{[\w.]+\}\}$|%[A-Z_]{3,}%|\$(?:[A-Z]+_[A-Z_]+|CHANNELS|ORIGINS?)(?![\w:*])/

/** Text that would add items that were not meant. No cause repeats it, because a paste may include a secret. */
const MISTAKES: readonly (readonly [RegExp, string])[] = [
  [ASSIGNMENT, "it contains a variable's name; set only the value"],
  [UNEXPANDED, 'it contains a variable that was not expanded'],
  [/^<[\w -]+>$/, 'it is a placeholder'],
  [/\*\\[nr]/, 'it contains \\n in place of a line break'],
  [
    /(?:^|[ \n]);|;.*[^ ,;\n] +[^ ,;\n]| (?:--?|[–—]) | \/\/\w|\*# |\/\* .* \*\//,
    'it seems to contain a comment; remove it',
  ],
  [
    /[^ ,\n][ \n]+#[^ ,\n]+[ ,]+[^ ,#\n]|[,\n] *#[^ ,\n]+ +[^ ,#\n]|^#[^ ,\n]+[ ,]+[^ ,#\n].*(?<!,)\n/,
    'a # may start a comment or a name; remove the comment, or put a comma between all items',
  ],
  [
    /[^ ,;\n] +["'&]?\*["']?(?![^ ,;\n])|(?:^|[ ,;\n])\* +[^ ,;\n]/,
    'a lone * among other words would allow everything; remove it, or the words',
  ],
  [
    /(?<!\\)(?:\([^() ,\n]*[ ,\n][^()]*\)|\{[^{} ,\n]*[ ,\n][^{}]*\}|\[[^[\] ,\n]*[ ,\n][^[\]]*\])/,
    'it has a comma or space within brackets; write each item in full',
  ],
]

/**
 * Splits a list at commas, semicolons and ASCII white space. It may be a JSON or YAML list, and have comments.
 *
 * @param variable The name that may have been pasted along with the value.
 * @returns The items, or the reason why the text is ambiguous.
 */
export function readList(text: string, variable?: string): string[] | string {
  const lines = text.replaceAll(/\r\n?/g, '\n').replaceAll(/[\t\v\f ]+/g, ' ')
  const bare = unquoted(unquoted(lines).replaceAll(COMMENT, ''))
  const value = variable
    ? unquoted(bare.replace(new RegExp(`^(?:export |- )?${variable}(?: ?=|:\\s)`), ''))
    : bare
  const [, inner] = BRACKETED.exec(value) ?? []
  if (inner === '*') return '[*] may be a list or a character class; remove the brackets'
  // `[abc]` is a character class.
  const isArray = inner !== undefined && /^$|[\s,"']|\w{2}[:./*]/.test(inner)
  const list = (isArray ? inner : value).replaceAll(/^ ?- /gm, '').trim()
  const mistake = MISTAKES.find(([pattern]) => pattern.test(list))
  if (mistake) return mistake[1]
  const items = list.split(/[\n ,;]+/)
  if (items.some((item) => /["']|^[“‘]/.test(unquoted(item)) || /^".*\\/.test(item)))
    return 'it has unbalanced quotes, or a separator or backslash within quotes'
  return items.map(unquoted).filter((item) => item !== '')
}

/** The remedy for {@link foreignListSyntax}. */
export const LIST_REMEDY = 'Write only the items, separated by spaces.'

/** Names the syntax of another format in the value of a list directive, whose items are separated by spaces. */
export function foreignListSyntax(text: string): string | undefined {
  const value = unquoted(text.replace(/^\xef\xbb\xbf/, ''))
  if (ASSIGNMENT.test(value)) return "the value contains a variable's name"
  // `[::1]` is an address.
  if (BRACKETED.test(value) && !/^\[[\da-f]*:[\da-f:.]+(%\w+)?\],?$/i.test(value))
    return 'the value is a JSON array or a list in brackets'
  const outsideQuotes = value.replaceAll(/"[^"]*"|'[^']*'/g, '""')
  if (/^"" *,/.test(outsideQuotes)) return 'the value has commas between quoted items'
  return /(?:^|\s)(?:\/\/\w*|--|;)\s+\S|\s\(\w+\s.*\)/.test(outsideQuotes)
    ? 'the value seems to contain a comment'
    : undefined
}

/** `trim` also removes a BOM. */
function unquoted(text: string): string {
  return (QUOTED.exec(text.trim())?.slice(1).join('') ?? text).trim()
}
