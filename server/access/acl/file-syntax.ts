/** The comment lines of an ACL file, as byte strings that end with a line break. */
export interface AclComments {
  /** Those at the top that a blank line separates from the first user, with that blank line. */
  readonly header: string
  /** Those above each user's line, by user name. */
  readonly byUser: ReadonlyMap<string, string>
  /** Those below the last user. */
  readonly footer: string
}

/** The comments of a file that has none. */
export const NO_COMMENTS: AclComments = { header: '', byUser: new Map(), footer: '' }

/** Removes the blanks around a line or a rule. */
export function trimBlanks(text: string): string {
  return text.replace(/^[ \t\r]+|[ \t\r]+$/g, '')
}

/**
 * Splits a trimmed line into its keyword, user name and rules.
 *
 * As in Redis, each space separates, so two spaces after `user` give the empty name, and a password may contain a tab. A line with tabs
 * between other words is split at every run of blanks instead.
 */
export function splitAclLine(line: string): string[] {
  const words = line.split(' ')
  const usesTabs = words.some((word, at) =>
    at < 2 ? word.includes('\t') : /^[^<>].*\t/s.test(trimBlanks(word)),
  )
  return usesTabs ? line.split(/[ \t]+/) : words
}

/** Collects the comments of a decoded ACL file, so that saving it can keep them. */
export function readComments(text: string): AclComments {
  const byUser = new Map<string, string>()
  let header = ''
  let pending = ''
  let isTop = true
  for (const line of text.split('\n').map(trimBlanks)) {
    if (line.startsWith('#')) {
      pending += `${line}\n`
    } else if (line !== '') {
      const [, name = ''] = splitAclLine(line)
      if (pending !== '') byUser.set(name, (byUser.get(name) ?? '') + pending)
      pending = ''
      isTop = false
    } else if (isTop && pending !== '') {
      header += `${pending}\n`
      pending = ''
    }
  }
  return { header, byUser, footer: pending }
}

/**
 * Joins the lines of users and their comments. The comments of deleted users move to the end.
 *
 * @param lines By user name, in the order of the file.
 */
export function withComments(
  lines: ReadonlyMap<string, Buffer>,
  { header, byUser, footer }: AclComments,
): Buffer {
  const parts: Buffer[] = []
  const add = (comments: string | undefined): void => {
    if (comments) parts.push(Buffer.from(comments, 'latin1'))
  }
  add(header)
  for (const [name, line] of lines) {
    add(byUser.get(name))
    parts.push(line)
  }
  for (const [name, comments] of byUser) if (!lines.has(name)) add(comments)
  add(footer)
  return Buffer.concat(parts)
}
