import { expect, test } from 'vitest'
import { scriptFor } from '../../../../../server/host/cli/syntax/completions.ts'
import { helpOf } from '../../../../../server/host/cli/syntax/help.ts'
import { manPage } from '../../../../../server/host/cli/syntax/man-page.ts'
import { COMMANDS, SERVE, subcommandsOf } from '../../../../../server/host/cli/syntax/table.ts'
import { loadConfig } from '../../../../../server/foundation/config/load.ts'

const sections = manPage()
  .replaceAll('\\-', '-')
  .split(/^\.S[SH] /m)
const connecting = sections.find((text) => text.startsWith('CONNECTING'))
const [bash = [], zsh = [], fish = []] = ['bash', 'zsh', 'fish'].map((shell) =>
  scriptFor(shell).split('\n'),
)

test.each(COMMANDS)('the help of $name fits in 80 columns', (command) => {
  expect(helpOf(command)).not.toMatch(/^.{81}/m)
})

test.each(COMMANDS.filter((command) => subcommandsOf(command).length === 0))(
  '$name and its flags are in the help, the manual page and the completions',
  (command) => {
    const { name, flags } = command
    expect(helpOf()).toContain(`\n  ${name}  `)
    const section = sections.find((text) => new RegExp(`^${name}\\s`).test(text))
    expect(section).toBeDefined()
    const glob = command === SERVE ? '' : `${name} `
    const branch = (lines: string[]) => lines.find((line) => line.startsWith(`    '${glob}'*'')`))
    const place = fish.find((line) => line.startsWith(`    case '${glob}*';`))?.split(' = ')[1]
    const rules = fish.filter((line) => line.includes(`'__respcast_at ${place}'`)).join('\n')
    for (const { name: flag } of flags) {
      expect(helpOf(command)).toContain(`\n  ${flag} `)
      expect(`${section}${section?.includes('CONNECTING') ? connecting : ''}`).toContain(
        `.B ${flag}`,
      )
      expect(branch(bash)).toContain(`'${flag}'`)
      expect(branch(zsh)).toContain(`'${flag}:`)
      expect(rules).toContain(`-l ${flag.slice(2)} `)
    }
  },
)

test.each(SERVE.flags.filter((flag) => 'value' in flag))(
  '$name is valid with its example',
  ({ name, value }) => {
    const argv = [name, value.replaceAll("'", '')]
    expect(() => loadConfig({ argv, env: {}, cwd: process.cwd() })).not.toThrow()
  },
)
