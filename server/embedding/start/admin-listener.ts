import { systemClock } from '../../base/clock.ts'
import type { LineLog } from '../../base/log.ts'
import type { Gateway } from '../../gateway.ts'
import { retryDelayMs } from './unavailable.ts'

/** Opens `admin-port` now or when it is free. The previous process or a sibling may have it, which must not cost any page its connection. */
export async function keepAdminOpen(gateway: Gateway, log: LineLog, failures = 0): Promise<void> {
  if (gateway.core.admission.closing) return
  try {
    await gateway.openAdmin()
  } catch (error) {
    if (failures === 0)
      log.warn({ cause: (error as Error).message }, 'the admin listener is not open yet')
    systemClock.after(retryDelayMs(failures), () => void keepAdminOpen(gateway, log, failures + 1))
  }
}
