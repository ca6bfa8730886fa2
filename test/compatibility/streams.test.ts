import { describe, expect, test } from 'vitest'
import { connect } from '../../web/client/index.ts'
import { readStream } from '../../web/ai/stream/index.ts'
import { TestServer } from '../../web/testing/index.ts'
import { readFixture, releases } from './support/releases.ts'
import { readFrames, type RecordedStream } from './support/streams.ts'

describe.each(releases().filter(({ hasStreams }) => hasStreams))('frames of $name', ({ name }) => {
  const streams = readFixture(name, 'streams.json') as RecordedStream[]

  test.each(streams)('the $name stream has the same chunks and ending', async (stream) => {
    expect(await readFrames({ connect, readStream, TestServer }, stream)).toEqual(stream.expected)
  })
})
