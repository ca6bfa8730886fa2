// A declared name is literal, even if a user has put a `*` into it. The server cannot know that while the name's holders are offline.

import { BackendError } from '../../../shared/operations/error.ts'
import { namedArguments, type OperationMethods } from '../../../shared/operations/methods.ts'
import { matchChannel, type Family } from './family.ts'

/** The operations that reject a name which looks like a pattern. */
const GUARDED = ['recheckChannel', 'removeMember', 'mute', 'closeChannel'] as const

export type GuardedMethods = Pick<OperationMethods, (typeof GUARDED)[number]>

/** Returns those methods, with `pattern: false` as the default for declared names. */
export function withLiteralNames(raw: GuardedMethods, families: readonly Family[]): GuardedMethods {
  const method =
    (name: keyof GuardedMethods) =>
    async (...args: unknown[]): Promise<unknown> => {
      const call = raw[name] as (...args: unknown[]) => Promise<unknown>
      const input = namedArguments(name, args)
      const { channel, pattern } = input
      const isAmbiguous = typeof channel === 'string' && /[*?[]/.test(channel)
      if (!isAmbiguous || (pattern ?? undefined) !== undefined || !matchChannel(families, channel))
        return call(...args)
      const literally = (): Promise<unknown> => call({ ...input, pattern: false })
      if (!channel.split(':').includes('*')) return literally()
      // `room:*` is probably meant as a pattern, so the caller still gets the error. But it may be a user's name for a room.
      return call(...args).catch(async (error: unknown) => {
        if (error instanceof BackendError && error.argument === 'channel') await literally()
        throw error
      })
    }
  return Object.fromEntries(GUARDED.map((name) => [name, method(name)])) as GuardedMethods
}
