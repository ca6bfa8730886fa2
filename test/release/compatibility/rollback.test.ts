import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { buildServer } from '../../compatibility/support/commits.ts'
import { folderWith } from '../../support/folder.ts'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'

const APPLICATION = `import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
const [library, name, user] = process.argv.slice(2)
const { attach } = await import(library)
const issuer = { 'jwt-issuer': 'a', 'jwt-audience': 'a', 'jwt-secret': crypto.randomUUID() }
const app = await attach(createServer(), {
  directives: { port: 0, history: 'news', 'history-save': true, ...issuer },
})
await app[name](user)
await app.publish('news', user)
writeFileSync('state.json', JSON.stringify([
  (await app.revocations()).revocations.map((each) => each.target).sort().join(),
  (await app.history('news')).messages.map((each) => each.payload).reverse().join(),
  (await app.audit()).entries.length,
]))
await app.close()`

test('an embedded server keeps its bans, history and audit log through two rollbacks to 0.3.0', async () => {
  const [v3, v4, folder] = [folderWith(), folderWith(), folderWith({ 'app.mjs': APPLICATION })]
  await Promise.all([buildServer('c8db7b7e', v3), buildServer('47f8fe20', v4)])
  for (const [root, step, state] of [
    [v4, 'ban a', ['a', 'a', 1]],
    [v3, 'ban b', ['b', 'b', 1]],
    [ROOT, 'ban c', ['a,b,c', 'a,b,c', 3]],
    [v3, 'unban b', ['a,c', 'a,b,c,b', 4]],
    [v4, 'unban a', ['c', 'a,b,c,b,a', 5]],
    [ROOT, 'ban d', ['c,d', 'a,b,c,b,a,d', 6]],
  ]) {
    const library = pathToFileURL(join(root, 'dist/server/embed.js')).href
    await run(folder, process.execPath, ['app.mjs', library, ...step.split(' ')])
    expect(JSON.parse(readFileSync(join(folder, 'state.json'), 'utf8')), step).toEqual(state)
  }
})
