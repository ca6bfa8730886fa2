import { test } from 'vitest'
import { expectResumingWorker, type Entry } from '../../support/interop/xread-worker.ts'
import { UPSTREAM_CLI } from '../../support/programs/programs.ts'
import { runProgram } from '../../support/programs/run-program.ts'

type Entries = readonly (readonly [position: string, fields: readonly string[]])[]

test.each(['2', '3'])(`${UPSTREAM_CLI} resumes with XREAD in RESP%s`, (protocol) =>
  expectResumingWorker(async (port, id, blockMs) => {
    const command = ['XREAD', 'COUNT', '2', 'BLOCK', `${blockMs}`, 'STREAMS', 'room:1', id]
    const cli = runProgram(UPSTREAM_CLI, ['-p', `${port}`, `-${protocol}`, '--json', ...command])
    await cli.ended
    if (cli.output().startsWith('error:')) return JSON.parse(cli.output().slice(6)) as string
    const reply = JSON.parse(cli.output()) as object | null
    if (reply === null) return null
    const streams = (protocol === '3' ? Object.entries(reply) : reply) as [string, Entries][]
    return streams.flatMap(([channel, entries]) =>
      entries.map(([position, [, payload = '']]): Entry => [channel, position, payload]),
    )
  }),
)
