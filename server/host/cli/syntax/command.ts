// The form of a row in the table of commands.

/** The headings of the help and the manual page, in their order. */
export const GROUPS = {
  server: 'Set up and run a server',
  messages: 'Publish and read messages',
  moderation: 'Moderate users and channels',
  tokens: 'Mint and inspect tokens',
  diagnostics: 'Check a running server',
  about: 'Get help',
} as const

/** A flag of a command. */
export interface Flag {
  /** With its dashes. */
  readonly name: string
  /** A placeholder for its value. A switch has none. */
  readonly value?: string | undefined
  readonly text: string
  /** Its values add up to a list. */
  readonly isRepeatable?: true
  /** Its value is all words up to the next flag, and may be empty. */
  readonly takesWords?: true
  /** The values that a shell offers. */
  readonly completes?: readonly string[] | 'files' | undefined
}

/** An argument by position. */
export interface Operand {
  /** As in the usage line: `<user>`, `[file]`. */
  readonly term: string
  readonly text: string
  readonly completes?: readonly string[] | 'commands'
}

/** A command: all that the parser, the help, the manual page and the completions know about it. */
export interface Command {
  /** One word, or two for a subcommand. */
  readonly name: string
  readonly aliases?: readonly string[]
  /** A command that only has subcommands is in no group. */
  readonly group?: keyof typeof GROUPS
  readonly summary: string
  readonly operands: readonly Operand[]
  readonly flags: readonly Flag[]
  /** The directives that it takes as flags, with one value each. With `all`, the configuration parses every argument but its flags. */
  readonly directives?: readonly string[] | 'all'
  /** Its only operand comes before any flag with a value, so that an unquoted value is never taken for it. */
  readonly isOperandFirst?: true
  /** Paragraphs after the flags. */
  readonly notes?: readonly string[]
  /** Command lines, without `respcast`. */
  readonly examples?: readonly string[]
}
