import { CLIENTS } from './clients.ts'
import { CONTROL } from './control.ts'
import { HISTORY, RECORDERS } from './history.ts'
import type { Measurement } from './measurement.ts'
import { OUTBOX } from './outbox.ts'
import { PRESENCE } from './presence.ts'
import { PUBLISHING } from './publishing.ts'
import { SERVER } from './server.ts'
import { UPSTREAM } from './upstream.ts'

/** In the order of `/metrics`, by their headings in the manual. */
export const MEASUREMENT_GROUPS = {
  Server: SERVER,
  Upstream: UPSTREAM,
  Control: CONTROL,
  Clients: CLIENTS,
  Publishing: PUBLISHING,
  Outbox: OUTBOX,
  Presence: PRESENCE,
  History: HISTORY,
  Recorders: RECORDERS,
}

export const MEASUREMENTS: readonly Measurement[] = Object.values(MEASUREMENT_GROUPS).flat()

type Declared = (typeof MEASUREMENT_GROUPS)[keyof typeof MEASUREMENT_GROUPS][number]

/** The name of an INFO field that a measurement declares. */
export type MeasuredField = FlatArray<Extract<Declared, { info: object }>['info'], 1>['name']
