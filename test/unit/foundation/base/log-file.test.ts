import { copyFileSync, mkdirSync, readFileSync, renameSync, rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import {
  LogFile,
  LogWriter,
  MAX_QUEUED_BYTES,
} from '../../../../server/foundation/base/log-file.ts'
import { openLog } from '../../../../server/foundation/base/log.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { folderWith } from '../../../support/folder.ts'

function opened() {
  const path = join(folderWith(), 'log')
  const clock = new FakeClock()
  const target = new LogFile(path, clock)
  const file = new LogWriter(target, clock)
  const read = (name = path): string => readFileSync(name, 'utf8')
  return { path, clock, target, file, read }
}

describe('A log file', () => {
  test('is appended to', () => {
    const { path, clock, file, read } = opened()
    file.write('1\n')
    new LogFile(path, clock).write(Buffer.from('2\n'))
    file.write('3\n')
    expect(read()).toBe('1\n2\n3\n')
  })

  test('that was renamed is written to until it is reopened; no line is lost', () => {
    const { path, target, file, read } = opened()
    file.write('1\n')
    renameSync(path, `${path}.1`)
    file.write('2\n')
    target.reopen()
    file.write('3\n')
    expect([read(`${path}.1`), read()]).toEqual(['1\n2\n', '3\n'])
  })

  test.each([
    ['renamed', (path: string) => renameSync(path, `${path}.1`)],
    ['removed', (path: string) => rmSync(path)],
    [
      'replaced',
      (path: string) => {
        renameSync(path, `${path}.1`)
        copyFileSync(`${path}.1`, path)
        truncateSync(path)
      },
    ],
  ])('that was %s is noticed within a second', (_how, rotate) => {
    const { path, clock, file, read } = opened()
    file.write('1\n')
    rotate(path)
    clock.advance(1_000)
    file.write('2\n')
    expect(read()).toBe('2\n')
  })

  test('that was copied and truncated goes on at its beginning', () => {
    const { path, clock, file, read } = opened()
    file.write('1\n')
    copyFileSync(path, `${path}.1`)
    truncateSync(path)
    clock.advance(1_000)
    file.write('2\n')
    expect([read(`${path}.1`), read()]).toEqual(['1\n', '2\n'])
  })

  test('that cannot be opened anew stays the one before, and the log says so', () => {
    const dir = folderWith()
    const path = join(dir, 'log')
    const { log, reopen } = openLog('notice', path, new FakeClock())
    renameSync(path, `${path}.1`)
    mkdirSync(path)
    reopen()
    log.info('after')
    expect(readFileSync(`${path}.1`, 'utf8')).toMatch(/cannot reopen logfile.*\n.*"after"/)
  })

  test('on a full disk does not throw, and says so once', { tags: 'linux' }, () => {
    const clock = new FakeClock()
    const errors: unknown[] = []
    const failed = (error: unknown): void => void errors.push(error)
    const file = new LogWriter(new LogFile('/dev/full', clock), clock, { failed })
    file.write('1\n')
    file.write('2\n')
    expect(errors).toMatchObject([{ code: 'ENOSPC' }])
    expect(file.dropped).toBe(2)
  })
})

/** A writer whose target accepts `room` more bytes, then stalls or fails. */
function slowReader() {
  const clock = new FakeClock()
  const reader = { room: 0, text: '', isBroken: false }
  const write = (bytes: Buffer): number => {
    if (reader.isBroken && reader.room === 0) throw new Error('ENOSPC')
    const taken = bytes.subarray(0, reader.room)
    reader.room -= taken.length
    reader.text += taken.toString()
    return taken.length
  }
  const writer: LogWriter = new LogWriter({ write }, clock, {
    recovered: (dropped) => writer.write(`dropped ${dropped}\n`),
  })
  return { clock, reader, writer }
}

describe('A log writer', () => {
  test('keeps lines whole and in order for a slow reader', () => {
    const { clock, reader, writer } = slowReader()
    for (const line of ['one\n', 'two\n', 'three\n']) writer.write(line)
    for (let step = 0; step < 5; step++) {
      reader.room = 3
      clock.advance(10)
    }
    expect([reader.text, writer.dropped, clock.pendingTimers]).toEqual(['one\ntwo\nthree\n', 0, 0])
  })

  test('bounds its queue, drops lines until it is empty, and reports them once', () => {
    const { clock, reader, writer } = slowReader()
    const line = `${'x'.repeat(1_023)}\n`
    const fitting = MAX_QUEUED_BYTES / line.length
    for (let i = 0; i < fitting + 5; i++) writer.write(line)
    reader.room = 10 * line.length
    writer.write('dropped as well\n')
    expect(writer.dropped).toBe(6)
    reader.room = Infinity
    clock.advance(10)
    writer.write('after\n')
    expect(reader.text).toBe(`${line.repeat(fitting)}dropped 6\nafter\n`)
  })

  test('starts a new line after a write that failed halfway', () => {
    const { reader, writer } = slowReader()
    Object.assign(reader, { room: 2, isBroken: true })
    writer.write('torn\n')
    writer.write('lost\n')
    reader.room = Infinity
    writer.write('whole\n')
    expect(reader.text).toBe('to\nwhole\ndropped 2\n')
  })

  test('flushes queued lines without the event loop', () => {
    const { reader, writer } = slowReader()
    writer.write('last\n')
    reader.room = Infinity
    writer.flush()
    expect(reader.text).toBe('last\n')
  })
})
