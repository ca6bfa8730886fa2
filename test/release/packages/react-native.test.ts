import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { run } from '../../support/programs/packaged.ts'
import { installPacked } from './install-packed.ts'

const METRO = ['metro@0.83.8', '@react-native/metro-babel-transformer@0.83.10']

const CONFIG = `module.exports = {
  maxWorkers: 1,
  cacheStores: [],
  resolver: { useWatchman: false, resolverMainFields: ['react-native', 'browser', 'main'] },
  transformer: {
    babelTransformerPath: require.resolve('@react-native/metro-babel-transformer'),
    enableBabelRuntime: false,
  },
}`

const APP = `
  import * as small from 'respcast-client'
  import * as whole from 'respcast/client'
  import { TestServer } from 'respcast-client/testing'
  for (const { connect } of [small, whole]) {
    const client = connect('ws://test/ws', { token: 'any', WebSocket: new TestServer().WebSocket })
    client.subscribe('news', (message) => console.log(message.text())).ready
      .then(() => client.publish('news', 'hello'))
      .then(() => setTimeout(() => client.close()))
  }`

test('Metro bundles both packages into a plain script, as Hermes needs it, and the client works', async () => {
  const folder = folderWith({ 'metro.config.cjs': CONFIG, 'index.js': APP })
  await installPacked(folder, METRO)
  await run(folder, 'npx', [
    'metro',
    'build',
    'index.js',
    '-O',
    'out.js',
    '-p',
    'android',
    '-z',
    'false',
  ])
  const { stdout } = await run(folder, process.execPath, [
    '-e',
    `vm.runInThisContext(fs.readFileSync('out.js', 'utf8'))`,
  ])
  expect(stdout).toBe('hello\nhello\n')
})
