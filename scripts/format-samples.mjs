// Formats the samples of the manual: `node scripts/format-samples.mjs [--check] [page...]`.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { formatSamples } from './references/samples.ts'

const { values, positionals } = parseArgs({
  options: { check: { type: 'boolean' } },
  allowPositionals: true,
})
const manual = [
  'README.md',
  'scripts/build/package/README.md',
  'web/examples/README.md',
  ...readdirSync('docs', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
]

for (const path of positionals.length > 0 ? positionals : manual) {
  const page = readFileSync(path, 'utf8')
  const { text, problems } = await formatSamples(page)
  if (text !== page) {
    if (values.check) problems.push('1: run npm run format')
    else writeFileSync(path, text)
  }
  for (const problem of problems) process.stderr.write(`${path}:${problem}\n`)
  if (problems.length > 0) process.exitCode = 1
}
