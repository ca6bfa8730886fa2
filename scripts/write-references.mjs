// Regenerates the pages of the manual and the console's data that come from the server's tables: `npm run references`.
import { readFileSync, writeFileSync } from 'node:fs'
import { commandsManual } from './references/commands.ts'
import {
  directiveData,
  directivesManual,
  ignoredDirectivesManual,
} from './references/directives.ts'
import { measuredFieldsModule, withMetricTables } from './references/metrics.ts'
import { operationsManual } from './references/operations.ts'

const FILES = {
  'docs/backend-api.md': operationsManual,
  'docs/commands.md': commandsManual,
  'docs/directives.md': directivesManual,
  'docs/ignored-directives.md': ignoredDirectivesManual,
  'docs/metrics.md': (file) => withMetricTables(readFileSync(file, 'utf8')),
  'web/console/model/directive-data.ts': directiveData,
  'web/console/model/monitor/measured-fields.ts': measuredFieldsModule,
}

for (const [path, generate] of Object.entries(FILES)) {
  const file = new URL(`../${path}`, import.meta.url)
  writeFileSync(file, generate(file))
}
