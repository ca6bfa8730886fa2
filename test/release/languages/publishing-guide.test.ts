import { join } from 'node:path'
import { test } from 'vitest'
import { assertEndpoint, NPX, PAGE, start } from '../../integration/publishing-guide.suite.ts'
import { blockUnder } from '../../support/manual/doc-block.ts'
import { folderWith } from '../../support/folder.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { opener } from '../../support/wire/opened.ts'
import { run } from '../../support/programs/packaged.ts'

const PYTHON = '/usr/bin/python3'

const open = opener()

/** Stands in for the package `standardwebhooks`, which neither Debian nor conda-forge has. */
const STANDARD_WEBHOOKS = `
import base64, hmac, json

class Webhook:
    def __init__(self, secret):
        self.key = base64.b64decode(secret.removeprefix("whsec_"))

    def verify(self, data, headers):
        headers = {name.lower(): value for name, value in headers.items()}
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + data
        expected = "v1," + base64.b64encode(hmac.digest(self.key, signed, "sha256")).decode()
        if expected not in headers["webhook-signature"].split(" "):
            raise ValueError("no matching signature")
        return json.loads(data)
`

const ROWS = `
import json, sqlite3
print(json.dumps(sqlite3.connect("chat.db").execute("SELECT author, id, room, text FROM messages ORDER BY seq").fetchall()))
`

test(`${PAGE} has an endpoint for Python that rejects forged calls and stores a repeat once`, async () => {
  const cwd = folderWith({
    'hook.py': namedBlock(PAGE, 'hook.py'),
    'standardwebhooks.py': STANDARD_WEBHOOKS,
  })
  await run(cwd, 'sh', ['-ec', NPX + blockUnder(PAGE, 'With a separate server')])
  await assertEndpoint(open, {
    folder: join(cwd, 'realtime'),
    launch: (port, env) =>
      start(PYTHON, ['-m', 'flask', '--app', 'hook', 'run', '--port', `${port}`], '', { cwd, env }),
    rows: async (): Promise<unknown> => JSON.parse((await run(cwd, PYTHON, ['-c', ROWS])).stdout),
  })
})
