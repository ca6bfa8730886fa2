import { join } from 'node:path'
import { ROOT } from '../process.ts'

/** The compiler's entry point, for `process.execPath`: Windows cannot spawn the shims in `node_modules/.bin`. */
export const TSC = join(ROOT, 'node_modules/typescript/bin/tsc')
