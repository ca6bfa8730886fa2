import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { splitWords } from '../../../shared/base/words.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { ROOT } from '../../support/process.ts'

export const GUIDE = 'docs/start/django-rails-laravel.md'

/** The commands of one of the guide's shell blocks, each on one line. */
export const commandsOf = (name) =>
  namedBlock(GUIDE, name)
    .replaceAll(/\\\n\s*/g, '')
    .trim()
    .split('\n')

/** The code in the guide's prose that begins so, as a line. */
export function inlineCode(start) {
  const spans = readFileSync(join(ROOT, GUIDE), 'utf8')
    .replaceAll(/^```[^]*?^```$/gm, '')
    .split('`')
  const found = spans.find((span, at) => at % 2 === 1 && span.startsWith(start))
  if (found === undefined) throw new Error(`${GUIDE} has no \`${start}…\``)
  return `${found}\n`
}

/** The arguments of the guide's `init`, for other channels and another origin. */
export function initArguments(channels, origin) {
  const words = splitWords(commandsOf('setup')[0].replace(/ > .*/, ''))
  return words
    .slice(words.indexOf('init'))
    .map((word) => ({ 'team:*': channels, 'http://localhost:8000': origin })[word] ?? word)
}

/** A value of the guide's Compose file. */
export const composeValue = (key) =>
  new RegExp(`^ +${key}: (.+)$`, 'm').exec(namedBlock(GUIDE, 'compose.yml'))[1]
