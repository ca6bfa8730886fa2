// A declared name is literal, even if a user has put a `*` into it. The server cannot know that while the name's holders are offline.

import { hasStarSegment, onlyLiteralError } from '../../../shared/operations/channel-target.ts'
import { namedArguments, type OperationMethods } from '../../../shared/operations/methods.ts'
import { matchChannel, type Template } from './template.ts'

/** The operations that reject a name which looks like a pattern. */
const GUARDED = ['recheckChannel', 'removeMember', 'mute', 'closeChannel'] as const

export type GuardedMethods = Pick<OperationMethods, (typeof GUARDED)[number]>

/** Returns those methods, with `pattern: false` as the default for declared names. */
export function withLiteralNames(
  raw: GuardedMethods,
  templates: readonly Template[],
): GuardedMethods {
  const method =
    (name: keyof GuardedMethods) =>
    async (...args: unknown[]): Promise<unknown> => {
      const call = raw[name] as (...args: unknown[]) => Promise<unknown>
      const input = namedArguments(name, args)
      const { channel, pattern } = input
      const isAmbiguous = typeof channel === 'string' && /[*?[]/.test(channel)
      if (!isAmbiguous || (pattern ?? undefined) !== undefined || !matchChannel(templates, channel))
        return call(...args)
      const result = await call({ ...input, pattern: false })
      // As `revokeTarget` does. A server of the previous release may reject the name without revoking it.
      if (hasStarSegment(channel)) throw onlyLiteralError(channel, input['dryRun'] === true)
      return result
    }
  return Object.fromEntries(GUARDED.map((name) => [name, method(name)])) as GuardedMethods
}
