import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { namedBlocks } from '../../support/manual/named-blocks.ts'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { GUIDE } from './guide.ts'
import { EXAMPLE, python } from './new-applications.ts'

const unindented = (text) => text.replaceAll(/^ +/gm, '')

test.each(namedBlocks(GUIDE).filter(({ file }) => /^teams\/|^compose/.test(file)))(
  "the guide's $file is that of the example",
  ({ language, file, text }) => {
    const whole = readFileSync(join(EXAMPLE, file), 'utf8')
    if (['jinja', 'css'].includes(language)) expect(unindented(whole)).toContain(unindented(text))
    else expect(text).toBe(whole)
  },
)

test("the guide's test passes without a server, and fails for a route that grants everything", async () => {
  const folder = folderWith()
  cpSync(EXAMPLE, folder, { recursive: true })
  const env = { REDIS_URL: 'redis://127.0.0.1:1', RESPCAST_JWT_SECRET: 'x'.repeat(32) }
  const runTests = () => run(folder, python(), ['-B', 'manage.py', 'test'], env)
  expect((await runTests()).stderr).toContain('Ran 1 test')
  const route = join(folder, 'teams/tokens.py')
  writeFileSync(route, readFileSync(route, 'utf8').replace('wanted &', 'wanted |'))
  await expect(runTests()).rejects.toThrow('AssertionError')
})

test('a row that moves notifies its previous and its new owner, after the change', async () => {
  const folder = folderWith()
  cpSync(EXAMPLE, folder, { recursive: true })
  const env = { REDIS_URL: 'redis://127.0.0.1:1' }
  const manage = (...args) => run(folder, python(), ['-B', 'manage.py', ...args], env)
  await manage('migrate')
  const code = `import json
from teams import signals
calls = []
signals.recheck.delay = lambda pk: calls.append([pk, Membership.objects.filter(user=pk).count()])
signals.client.publish = lambda name, _: calls.append([name, Task.objects.filter(team=name[5:]).count()])
def report():
    print(json.dumps(sorted(calls)))
    calls.clear()
for pk in 1, 2:
    User.objects.create(pk=pk, username=pk)
    Team.objects.create(pk=pk)
calls.clear()
for model, column, rest in (Membership, "user_id", {"team_id": 1}), (Task, "team_id", {}):
    row = model.objects.create(**{column: 1}, **rest)
    report()
    outdated = model.objects.get()
    setattr(row, column, 2)
    row.save()
    report()
    outdated.delete()
    report()`
  const { stdout } = await manage('shell', '--verbosity=0', '-c', code)
  const steps = (one, two) => [
    `[[${one}, 1]]`,
    `[[${one}, 0], [${two}, 1]]`,
    `[[${one}, 0], [${two}, 0]]`,
  ]
  expect(stdout.trim().split('\n')).toEqual([...steps(1, 2), ...steps('"team:1"', '"team:2"')])
})

test("the element's script passes collectstatic, which fails for a missing source map", async () => {
  const folder = folderWith({
    'production.py': `from teams.settings import *
STATIC_ROOT = "collected"
STORAGES = {"staticfiles": {"BACKEND": "django.contrib.staticfiles.storage.ManifestStaticFilesStorage"}}`,
  })
  cpSync(EXAMPLE, folder, { recursive: true })
  cpSync(join(ROOT, 'dist/client/element.js'), join(folder, 'teams/static/respcast.js'))
  const args = ['manage.py', 'collectstatic', '--noinput', '--settings=production']
  const { stdout } = await run(folder, python(), args, { REDIS_URL: 'redis://127.0.0.1:1' })
  expect(stdout).toContain('post-processed')
})
