import { upstreamRules } from '../../../server/host/cli/upstream-user.ts'
import { configOf } from '../../unit/foundation/config/support.ts'

/** The rules that `respcast upstream-user` prints for these flags. */
export const gatewayRules = (...argv: string[]): string[] => upstreamRules(configOf({ argv }))

/** The rules that some flags add to those of a plain gateway. */
export const addedRules = (...argv: string[]): string[] =>
  gatewayRules(...argv).filter((rule) => !gatewayRules().includes(rule))
