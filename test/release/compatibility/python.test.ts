import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { connect } from '../../../web/client/index.ts'
import { readStream } from '../../../web/ai/stream/index.ts'
import { TestServer } from '../../../web/testing/index.ts'
import {
  documentedServer,
  environmentFor,
  expectLogin,
  KEY_FILES,
} from '../../compatibility/support/documented-server.ts'
import { listFixtures, releases, RELEASES_DIR } from '../../compatibility/support/releases.ts'
import { readFrames } from '../../compatibility/support/streams.ts'
import { folderWith } from '../../support/folder.ts'
import { run } from '../../support/programs/packaged.ts'

const programs = releases().flatMap(({ name: release }) =>
  listFixtures(release, 'programs')
    .filter((file) => file.endsWith('.py'))
    .map((file) => ({ release, file })),
)

const POSITION = '1798261200000-44'

/** Runs the producer with a stand-in for redis-py that prints each frame. */
const PRODUCE = `
import sys
exec(open(sys.argv[1]).read())
class Redis:
    def xrevrange(self, channel, count): pass
    def execute_command(self, name): return b"${POSITION}"
    def publish(self, channel, frame): print(frame)
publish_stream(Redis(), "answer", ["Hello", {"n": 1}])`

test.each(programs.filter(({ file }) => file.startsWith('stream-')))(
  'the documented program $file of $release produces a readable stream',
  async ({ release, file }) => {
    const path = join(RELEASES_DIR, release, 'programs', file)
    const { stdout } = await run(folderWith(), 'python3', ['-c', PRODUCE, path])
    const stream = { position: POSITION, frames: stdout.trimEnd().split('\n') }
    expect(await readFrames({ connect, readStream, TestServer }, stream)).toEqual({
      chunks: ['Hello', { n: 1 }],
    })
  },
)

test.each(programs.filter(({ file }) => !file.startsWith('stream-')))(
  'the documented program $file of $release mints a valid token',
  async ({ release, file }) => {
    const path = join(RELEASES_DIR, release, 'programs', file)
    const server = await documentedServer(readFileSync(path, 'utf8'))
    const { stdout } = await run(
      folderWith(KEY_FILES),
      'python3',
      [path],
      await environmentFor(server),
    )
    await expectLogin(server, stdout.trimEnd())
  },
)
