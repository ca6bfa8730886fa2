import { execSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Prints the server's bill of materials (SPDX). `npm sbom --omit=dev` also omits packages that the server shares with a development
 * tool, so this works on a copy of the manifest that has no such tools.
 */
const cwd = mkdtempSync(join(tmpdir(), 'respcast-sbom-'))
// On Windows, npm is a batch file, which needs a shell.
const npm = (...args) => execSync(`npm ${args.join(' ')}`, { cwd })
try {
  for (const name of ['package.json', 'package-lock.json']) {
    copyFileSync(join(import.meta.dirname, '..', name), join(cwd, name))
  }
  npm('pkg', 'delete', 'devDependencies', 'peerDependencies')
  npm('prune', '--package-lock-only', '--offline', '--ignore-scripts', '--no-audit')
  process.stdout.write(npm('sbom', '--package-lock-only', '--sbom-format=spdx'))
} finally {
  rmSync(cwd, { recursive: true })
}
