import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import {
  loadConfiguration,
  previewRewrite,
} from '../../../../../web/console/model/configuration.ts'
import { folderWith } from '../../../../support/folder.ts'
import { freePort } from '../../../../support/network/free-port.ts'
import { respcast } from '../../../../support/process.ts'
import { askNode } from '../../../../support/topologies/ask-node.ts'

async function start() {
  const port = await freePort()
  const cwd = folderWith({
    'respcast.conf': `port ${port}\nhttp-port 0\nadmin-port 0\ntimeout 5\nmaxclients 70\ninclude more.conf\n`,
    'more.conf': 'maxclients 80\n',
  })
  const env = { RESPCAST_CONF_ACLLOG_MAX_LEN: '128' }
  await respcast({ onEnd: onTestFinished }, ['respcast.conf'], { cwd, env }).says('ready to accept')
  const session = { send: (command) => askNode({ port }, ...command) }
  const load = () => loadConfiguration(session, 'user')
  return {
    session,
    load,
    file: join(cwd, 'respcast.conf'),
    ask: (line) => session.send(line.split(' ')),
    unsaved: async () =>
      (await load()).rows
        .filter(({ restart }) => !restart.lasts)
        .map(({ name, restart }) => `${name} ${restart.value} ${restart.source}`),
  }
}

test('RESTART names the source that wins, until the value is saved there', async () => {
  const { ask, file, unsaved } = await start()
  expect(await unsaved()).toEqual([])
  // Back to a default; over a variable that has the default; and over an included file.
  await ask('CONFIG SET timeout 0 acllog-max-len 9 maxclients 90')
  const overridden = [
    'acllog-max-len 128 environment RESPCAST_CONF_ACLLOG_MAX_LEN',
    'maxclients 80 more.conf:1',
  ]
  expect(await unsaved()).toEqual([...overridden, 'timeout 5 respcast.conf:4'])
  await ask('CONFIG REWRITE')
  expect(await unsaved()).toEqual(overridden)
  writeFileSync(file, readFileSync(file, 'utf8').replace('timeout 0', 'timeout 7'))
  expect(await unsaved()).toContain('timeout 7 respcast.conf:4')
})

test.each(['misplaced-secret', 'jwt-issuer misplaced-secret'])(
  'RESTART reports a file that would not load, without quoting it: %s',
  async (line) => {
    const { file, load } = await start()
    appendFileSync(file, `${line}\n`)
    const { rows, restartError } = await load()
    expect(rows[0].restart).toBeUndefined()
    expect(restartError.message).toContain('A restart would fail at respcast.conf:7')
    expect(restartError.message).not.toContain('secret')
  },
)

test('RESTART shows no value to a user without CONFIG GET', async () => {
  const { ask } = await start()
  await ask('ACL SETUSER default -config|get')
  await expect(ask('RESPCAST CHANGED RESTART')).rejects.toThrow('NOPERM')
})

test('REWRITE lists what CONFIG REWRITE changes, and writes nothing', async () => {
  const { ask, file, session } = await start()
  await ask('CONFIG REWRITE')
  expect(await previewRewrite(session)).toEqual([])
  const before = readFileSync(file, 'utf8')
  await ask('CONFIG SET timeout 6')
  await ask('ACL SETUSER job on >word')
  expect((await previewRewrite(session)).map(({ name }) => name)).toEqual(['timeout', 'user'])
  expect(readFileSync(file, 'utf8')).toBe(before)
})
