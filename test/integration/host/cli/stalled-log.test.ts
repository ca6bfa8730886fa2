import { describe } from 'vitest'
import { testStalledReader } from './stalled-log.suite.ts'

// The release tier has the destinations that need other programs: a FIFO and a terminal.
describe('a stalled log reader of a socket on standard output', { tags: 'linux' }, () => {
  testStalledReader('exec "$@" 2>&1')
})
