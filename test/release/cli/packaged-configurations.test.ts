import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { findDirective } from '../../../server/foundation/config/directives.ts'
import { parseConfig } from '../../../server/foundation/config/parse.ts'
import { configOf } from '../../unit/foundation/config/support.ts'

test.for(['/etc/redis/redis.conf', '/etc/valkey/valkey.conf'])(
  "Debian's %s loads, and so does every directive that it offers in a comment",
  (path, { skip }) => {
    skip(process.getuid?.() !== 0, 'needs root to read the configuration of a Debian package')
    const text = readFileSync(path, 'latin1')
    expect(configOf({ argv: [path] }).integer('port')).toBe(6379)
    const offered = parseConfig(text.replaceAll(/^# ?(?=[a-z]+(-[a-z0-9]+)+ \S+$)/gm, ''), path)
    expect(
      offered.filter(({ name }) => !findDirective(name)).map(({ text: line }) => line),
    ).toEqual([])
  },
)
