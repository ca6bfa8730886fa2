// Regenerates the pages of the manual that come from the server's tables: `npm run references`.
import { readFileSync, writeFileSync } from 'node:fs'
import { commandsManual } from '../server/command/manual.ts'
import { directivesManual, ignoredDirectivesManual } from '../server/config/manual.ts'
import { operationsManual } from './operations-manual.ts'
import { measuredFieldsModule, withMetricTables } from './references/metrics.ts'

const PAGES = {
  'backend-api': operationsManual,
  commands: commandsManual,
  directives: directivesManual,
  'ignored-directives': ignoredDirectivesManual,
  metrics: () =>
    withMetricTables(readFileSync(new URL('../docs/metrics.md', import.meta.url), 'utf8')),
}

for (const [name, generate] of Object.entries(PAGES)) {
  writeFileSync(new URL(`../docs/${name}.md`, import.meta.url), generate())
}
writeFileSync(
  new URL('../web/console/model/monitor/measured-fields.ts', import.meta.url),
  measuredFieldsModule(),
)
