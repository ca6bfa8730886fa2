// @ts-check
import { chmodSync } from 'node:fs'

// `npx respcast` in a clone links to this file, and sets its mode only the first time.
chmodSync(new URL('../../dist/server/main.js', import.meta.url), 0o755)
