import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { attach } from '../../server/index.ts'
import { defineChannels } from '../../server/backend/index.ts'
import { workingFolder } from '../support/application/attached.ts'
import {
  embed,
  EMBEDDED_FOLDER,
  embeddedStateOf,
  secretPrefixOf,
  type RecordedEmbedded,
} from './support/embedded.ts'
import { readFixture, releases, RELEASES_DIR } from './support/releases.ts'

test.each(releases().filter(({ hasRecheck }) => hasRecheck))(
  'an embedded server finds the revocations, audit logs, history and secret of $name',
  async ({ name }) => {
    const { savedAtMs, state, secret } = readFixture(
      name,
      'embedded',
      'expected.json',
    ) as RecordedEmbedded
    const dir = join(workingFolder().folder, EMBEDDED_FOLDER)
    cpSync(join(RELEASES_DIR, name, 'embedded/dir'), dir, { recursive: true })
    if (secret) {
      const file = join(dir, secretPrefixOf(dir) + secret.suffix)
      writeFileSync(file, secret.content, { mode: 0o600 })
    }
    vi.setSystemTime(savedAtMs)
    onTestFinished(() => {
      vi.useRealTimers()
    })
    for (const form of ['as recorded', 'saved again']) {
      const respcast = await embed({ attach, defineChannels })
      onTestFinished(() => respcast.close())
      expect(await embeddedStateOf(respcast), form).toMatchObject(state)
      if (secret) {
        const decision = await respcast.explain({ token: secret.token, channel: 'room:7' })
        expect(decision, form).toMatchObject({ allowed: true })
      }
      await respcast.close()
    }
  },
)
