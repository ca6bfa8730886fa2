/** `deploy/compose` accepts every login that it accepted in a release. Each version runs its own files of `deploy/`. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { buildServer } from '../../compatibility/support/commits.ts'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'
import { AWKWARD_PASSWORDS, startComposeGateway } from '../../support/programs/compose-gateway.ts'

const [v4, v5] = [folderWith({}, afterAll), folderWith({}, afterAll)]
beforeAll(() => Promise.all([buildServer('47f8fe20', v4), buildServer('6c552b1b', v5)]))

test.each(AWKWARD_PASSWORDS)('the password %j works as in 0.4.0', async (password) => {
  for (const root of [v4, ROOT]) {
    const { logsIn } = await startComposeGateway(password, root)
    expect(await logsIn('default', password)).toBe(true)
  }
})

test.each([
  ["it's $plain", "it's $plain"],
  [String.raw`a \"quote\", \\ and \x41\z`, 'a "quote", \\ and Az'],
])('the password %j works as in 0.5.0, where backend has %j', async (password, ofBackend) => {
  for (const root of [v5, ROOT]) {
    const { logsIn } = await startComposeGateway(password, root)
    expect(await logsIn('default', password)).toBe(true)
    expect(await logsIn('backend', ofBackend)).toBe(true)
  }
})
