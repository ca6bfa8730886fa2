import { matchChannel, type Template } from '../../../backend/channels/template.ts'
import { channelsOf } from '../../acl/authorize.ts'
import type { CatalogEntry } from '../../acl/catalog.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import type { Request } from '../../../core/resp/request.ts'
import type { Question } from './fix.ts'

/** The parts of a command that a question needs. */
interface AskedCommand {
  readonly acl: CatalogEntry
  readonly spec: { readonly arity: number; readonly publishes?: string | undefined }
}

/** The rules that apply to a message. */
interface MessageRules {
  readonly templates?: readonly Template[] | undefined
  readonly hooks: { match(channel: string): { readonly pattern: string } | undefined }
  readonly history: {
    readonly rules: { match(channel: string): { readonly hasSender: boolean } | undefined }
  }
}

/**
 * The question about a command. Its arguments may end after the channel, or be the short form `<command> <channel>`.
 *
 * @returns Undefined if the command needs a channel, and its arguments name none.
 */
export function questionAbout(
  { acl: entry, spec }: AskedCommand,
  request: Request,
  { templates, hooks, history }: MessageRules,
): Question | undefined {
  if (entry.channels === undefined || entry.channels.kind === 'none') return { entry, request }
  // In any other form, the id would be taken for the channel.
  if (spec.publishes && Math.abs(spec.arity) === 4 && ![2, 4, 6].includes(request.count))
    return undefined
  const [channel] = channelsOf(entry, request)
  if (channel === undefined) return undefined
  const rule = spec.publishes === 'channel' ? history.rules.match(channel) : undefined
  const sender = rule && (rule.hasSender ? 'yes' : 'no')
  const hook = spec.publishes && hooks.match(channel)?.pattern
  const isDeclared = templates && matchChannel(templates, fromByteString(channel)) !== undefined
  return { entry, request, hook, sender, isDeclared }
}
