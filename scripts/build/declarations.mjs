import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Modules that a declaration file names. */
export function importsOf(file) {
  const text = readFileSync(file, 'utf8').replaceAll(/\/\*[^]*?\*\/|^\s*\/\/.*$/gm, '')
  return [
    ...text.matchAll(/(?:(?<!['"])\bfrom|\bimport\(|^import|declare module)\s*['"]([^'"]+)['"]/gm),
  ].map((match) => match[1])
}

/** Visits the declaration files that one leads to. */
export function followTypes(file, seen, failed) {
  if (seen.has(file) || !existsSync(file)) return
  seen.add(file)
  for (const to of importsOf(file)) {
    if (!to.startsWith('.')) continue
    const target = join(dirname(file), to.replace(/\.[jt]s$/, '.d.ts'))
    if (existsSync(target)) followTypes(target, seen, failed)
    else failed(file, to)
  }
}
