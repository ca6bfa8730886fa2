import { expect, test } from 'vitest'
import { readStream } from '../../../web/ai/stream/index.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { folderWith } from '../../support/folder.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { opener } from '../../support/wire/opened.ts'
import { run } from '../../support/programs/packaged.ts'
import { watch } from '../../support/client/streams.ts'

const open = opener()

const CHUNKS = ['é\ud83d', '\ude00', null, { end: true }, ...Array(2000).keys()]

/** Runs the guide's producer on {@link CHUNKS} and a last statement, and reads its stream. */
async function produce(channel, last, options = '') {
  const server = await open.server({ directives: { history: 'answer:* count 10000' } })
  const cwd = folderWith({
    'respcast_stream.py': namedBlock('docs/reference/streams.md', 'respcast_stream.py'),
  })
  const program = `
import json, redis, sys, time
from respcast_stream import publish_stream
client = redis.Redis("127.0.0.1", ${server.port}, ${options})
def wait_for_heartbeat():
    while '"chunks": []' not in str(client.xrevrange("${channel}", count=1)):
        time.sleep(0.1)
def chunks():
    yield from json.loads(sys.argv[1])
    ${last}
print(json.dumps(publish_stream(client, "${channel}", chunks())))`
  const { stdout } = await run(cwd, '/usr/bin/python3', ['-c', program, JSON.stringify(CHUNKS)])
  const client = connectBrowser(server.wsUrl, {
    token: await server.mint('42', { subscribe: [channel] }),
  })
  open.onEnd(() => client.close())
  return watch(readStream(client, JSON.parse(stdout))).settled
}

test.each([
  ['pass', 'end', 'decode_responses=True'],
  ['wait_for_heartbeat()', 'end', ''],
  ['raise ValueError()', 'ERR_STREAM_FAILED', ''],
  ['yield float("nan")', 'ERR_STREAM_FAILED', ''],
])(
  'the Python producer delivers every chunk, and after %s gives %s',
  async (last, outcome, options) => {
    expect(await produce('answer:9', last, options)).toMatchObject({ chunks: CHUNKS, outcome })
  },
)

test('the Python producer fails on a channel without a rule', async () => {
  await expect(produce('other', 'pass')).rejects.toThrow('NOHISTORY')
})
