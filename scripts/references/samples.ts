import { readFileSync } from 'node:fs'
import { format, type FormatConfig } from 'oxfmt'

/** The widest line that the site and a code host show without scrolling. */
const SAMPLE_COLUMNS = 88

const STYLE: FormatConfig = {
  ...(JSON.parse(readFileSync(new URL('../../.oxfmtrc.json', import.meta.url), 'utf8')) as object),
  printWidth: SAMPLE_COLUMNS,
}

const FORMATTED = new Set('js jsx ts tsx html vue css json yaml'.split(' '))

/** A reader types or reads these, and saves them in no file. */
const WITHOUT_FILE = new Set('sh json text mermaid'.split(' '))

/** The site wraps output and transcripts, and draws diagrams. */
const ANY_WIDTH = new Set(['text', 'mermaid'])

/** A fenced block, with the line above it that shows its file name: **`server.mjs`** */
const SAMPLE =
  /^(?:\*\*`(?<shown>[^`\n]+)`\*\*\n\n)?```(?<language>\w+) ?(?<name>.*)\n(?<code>[^]*?)^```$/gm

/** Formats the samples of a Markdown page, and lists what a person must fix. */
export async function formatSamples(page: string): Promise<{ text: string; problems: string[] }> {
  const problems: string[] = []
  let text = ''
  let end = 0
  for (const { 0: whole, index, groups = {} } of page.matchAll(SAMPLE)) {
    const { shown, language = '', name = '', code: original = '' } = groups
    text += page.slice(end, index)
    end = index + whole.length
    const report = (problem: string): void =>
      void problems.push(`${text.split('\n').length}: ${problem}`)

    let code = original
    if (FORMATTED.has(language)) {
      const { code: formatted, errors } = await format(`sample.${language}`, original, STYLE)
      if (errors[0]) report(errors[0].message)
      else code = formatted
    }
    if (!ANY_WIDTH.has(language) && code.split('\n').some(({ length }) => length > SAMPLE_COLUMNS))
      report(`a line is wider than ${SAMPLE_COLUMNS} columns`)

    // Tests find a block by the word after its language. With an extension, that is its file.
    const file = name.includes('.') && !['sh', 'text'].includes(language) ? name : shown
    if (file === undefined && !WITHOUT_FILE.has(language))
      report('name the file in a line above the block, as in **`page.js`**')

    if (file !== undefined) text += `**\`${file}\`**\n\n`
    text += `\`\`\`${`${language} ${name}`.trim()}\n${code}\`\`\``
  }
  return { text: text + page.slice(end), problems }
}
