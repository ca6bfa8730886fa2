/** 0.4.0 has no callback budget. A tenant that hangs, or a service that is merely slow, must not cost its programs a 503. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { buildServer } from '../../compatibility/support/commits.ts'
import { grantsOf, printedLines, tokenRequest } from '../../support/application/declared.ts'
import { settled } from '../../support/application/rooms-application.ts'
import { numbers } from '../../support/client/client-bed.ts'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'

const roots = { '0.4.0': folderWith({}, afterAll), current: ROOT }
beforeAll(() => buildServer('47f8fe20', roots['0.4.0']))

describe.each(Object.keys(roots))('with the library of %s', (release) => {
  /** Returns a function that asks for a token, and returns its channels or else the status. */
  async function start(template, subscribe) {
    printedLines()
    const library = await import(join(roots[release], 'dist/server/backend.js'))
    const channels = library.defineChannels({ [template]: { subscribe } })
    const route = library
      .createBackend({ env: { RESPCAST_JWT_SECRET: 'x'.repeat(32) }, channels })
      .tokenRoute({ user: ({ headers }) => headers.get('user') })
    return async (user, names) => {
      const response = await route(tokenRequest(names, user))
      return response.ok ? grantsOf(await response.text()).subscribe : response.status
    }
  }

  test("an organization gets its channel while another's callbacks hang", async () => {
    const hung = []
    onTestFinished(() => hung.forEach((end) => end(false)))
    const ask = await start(
      'org:{org}',
      (_user, { org }) => org === 'well' || new Promise((end) => hung.push(end)),
    )
    const askWell = () => Promise.all(numbers(10).map((at) => ask(`well${at}`, ['org:well'])))
    const expected = numbers(10).map(() => ['org:well'])

    const timeouts = Promise.all(numbers(40).map((at) => ask(`hung${at}`, ['org:hung'])))
    await settled(() => hung.length).toBeGreaterThanOrEqual(16)
    expect(await askWell()).toEqual(expected)
    await timeouts
    expect(await askWell()).toEqual(expected)
  })

  test('200 pages get their 5 channels with one request each from a service that takes 200 ms', async () => {
    const ask = await start('doc:{id}', () => sleep(200, true))
    const pages = numbers(200).map((at) => numbers(5).map((id) => `doc:${at}-${id}`))
    expect(await Promise.all(pages.map((names, at) => ask(`u${at}`, names)))).toEqual(pages)
  })
})
