import { expect, test } from 'vitest'
import { ALL_COMMANDS } from '../../../../server/commands/command/commands.ts'
import { commandsManual } from '../../../../scripts/references/commands.ts'

const page = commandsManual()
const titles = ALL_COMMANDS.map(({ name }) => name.replace('|', ' ').toUpperCase())

test('docs/reference/commands.md has one entry for each stream, presence, token and diagnostic command', () => {
  const own = titles.filter((title) => /^(X|(PRESENCE|TOKEN|RESPCAST) (?!HELP))/.test(title))
  expect(page.match(/(?<=^### ).+/gm).toSorted()).toEqual(own.toSorted())
})

test('docs/reference/commands.md describes changes only of commands that exist', () => {
  const changed = page.match(/(?<=^\| )`[^|]+/gm).flatMap((cell) => cell.match(/[A-Z][A-Z ]+/g))
  expect(titles).toEqual(expect.arrayContaining(changed))
})
