import { systemClock } from '../../foundation/base/clock.ts'
import { printBeforeExit } from '../../foundation/base/log.ts'

/** Prints the error that ends the process. A stalled reader of standard error cannot keep the process from exiting. */
export function printFatal(message: string): void {
  printBeforeExit(`respcast: ${message}\n`, systemClock)
}
