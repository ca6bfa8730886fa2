import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { warnAboutRemovedWorkers } from '../../../../../server/host/cli/workers/removed-workers.ts'
import { workerPath } from '../../../../../server/foundation/storage/worker-path.ts'
import {
  lineOfEntry,
  LOG_HEADER,
  type LogEntry,
} from '../../../../../server/access/token/revoke/log.ts'
import { folderWith } from '../../../../support/folder.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import { revocationOrder } from '../../../../support/token/tokens.ts'

function revoke(id: number, expiresAtMs = 2_000): LogEntry {
  const record = { ...revocationOrder({ expiresAtMs }), id, by: 'admin', atMs: 0, hit: 0 }
  return { op: 'revoke', record }
}

test('A start warns about unexpired revocations that only a removed worker has', () => {
  const tokenLog = join(folderWith(), 'token.log')
  const logs: LogEntry[][] = [
    [revoke(1), { op: 'lift', id: 2 }],
    [revoke(3)],
    [revoke(1), revoke(2), revoke(4, 500), revoke(5), { op: 'lift', id: 5 }],
    [revoke(1), revoke(6)],
  ]
  for (const [index, entries] of logs.entries()) {
    const path = workerPath(tokenLog, index)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, LOG_HEADER + entries.map(lineOfEntry).join(''), 'latin1')
  }
  const { log, lines } = recordedLog()
  warnAboutRemovedWorkers(tokenLog, 2, 1_000, log)
  expect(lines).toMatchObject([{ path: workerPath(tokenLog, 3), revocations: 1 }])
})
