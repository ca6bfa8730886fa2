import { systemClock } from '../../../foundation/base/clock.ts'
import type { LineLog } from '../../../foundation/base/log.ts'
import type { RespcastServer } from '../../server.ts'
import { retryDelayMs } from './unavailable.ts'

/** Opens `admin-port` now or when it is free. The previous process or a sibling may have it, which must not cost any page its connection. */
export async function keepAdminOpen(
  respcast: RespcastServer,
  log: LineLog,
  failures = 0,
): Promise<void> {
  if (respcast.core.admission.closing) return
  try {
    await respcast.openAdmin()
  } catch (error) {
    if (failures === 0)
      log.warn({ cause: (error as Error).message }, 'the admin listener is not open yet')
    systemClock.after(retryDelayMs(failures), () => void keepAdminOpen(respcast, log, failures + 1))
  }
}
