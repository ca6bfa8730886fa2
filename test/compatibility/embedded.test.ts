import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { attach } from '../../server/embed.ts'
import { defineChannels } from '../../server/library/index.ts'
import { workingFolder } from '../support/application/attached.ts'
import {
  embed,
  EMBEDDED_FOLDER,
  embeddedStateOf,
  type RecordedEmbedded,
} from './support/embedded.ts'
import { readFixture, releases, RELEASES_DIR } from './support/releases.ts'

test.each(releases().filter(({ hasRecheck }) => hasRecheck))(
  'an embedded server finds the revocations, audit logs and history of $name',
  async ({ name }) => {
    const { savedAtMs, state } = readFixture(name, 'embedded', 'expected.json') as RecordedEmbedded
    const dir = workingFolder().folder
    cpSync(join(RELEASES_DIR, name, 'embedded/dir'), join(dir, EMBEDDED_FOLDER), {
      recursive: true,
    })
    vi.setSystemTime(savedAtMs)
    onTestFinished(() => {
      vi.useRealTimers()
    })
    for (const form of ['as recorded', 'saved again']) {
      const respcast = await embed({ attach, defineChannels })
      onTestFinished(() => respcast.close())
      expect(await embeddedStateOf(respcast), form).toMatchObject(state)
      await respcast.close()
    }
  },
)
