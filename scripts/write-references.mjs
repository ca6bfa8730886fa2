// Regenerates the pages of the manual that come from the server's tables: `npm run references`.
import { writeFileSync } from 'node:fs'
import { commandsManual } from '../server/command/manual.ts'
import { directivesManual, ignoredDirectivesManual } from '../server/config/manual.ts'
import { operationsManual } from './operations-manual.ts'

const PAGES = {
  'backend-api': operationsManual,
  commands: commandsManual,
  directives: directivesManual,
  'ignored-directives': ignoredDirectivesManual,
}

for (const [name, generate] of Object.entries(PAGES)) {
  writeFileSync(new URL(`../docs/${name}.md`, import.meta.url), generate())
}
