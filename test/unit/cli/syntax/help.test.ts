import { expect, test } from 'vitest'
import { completion } from '../../../../server/cli/syntax/completions.ts'
import { COMMON_FLAGS, HELP } from '../../../../server/cli/syntax/help.ts'
import { manPage } from '../../../../server/cli/syntax/man-page.ts'
import { loadConfig } from '../../../../server/config/load.ts'
import { runHere } from '../../../support/process.ts'

test('each common flag is valid with its example, and is in the help, the manual page and the completions', async () => {
  const cwd = process.cwd()
  const { output: fish } = await runHere(cwd, () => Promise.resolve(completion(['fish'])))
  const man = manPage().replaceAll('\\-', '-')
  for (const [flag, example, text] of COMMON_FLAGS) {
    expect(() =>
      loadConfig({ argv: [flag, example.replaceAll("'", '')], env: {}, cwd }),
    ).not.toThrow()
    expect(HELP).toContain(`${flag} ${example}`)
    expect(man).toContain(`.B ${flag} ${example}\n${text}\n`)
    expect(fish).toContain(`-l ${flag.slice(2)} -d '${text}'`)
  }
})
