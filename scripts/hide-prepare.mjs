// Renames the `prepare` script while npm packs, and back with --undo. A tarball is already built, and npm would warn about the script
// at each install.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const path = join(import.meta.dirname, '../package.json')
const keys = ['"prepare":', '"prepare:unpacked":']
const [from, to] = process.argv.includes('--undo') ? keys.reverse() : keys
writeFileSync(path, readFileSync(path, 'utf8').replace(from, to))
