import type { Request } from '../../resp/request.ts'
import type { CommandContext } from '../context.ts'
import type { Refusal } from '../error-texts.ts'
import type { Completion } from '../spec.ts'

/** Carries out and answers the ACL commands that change users: on this server only, or at all gateways. */
export interface UserEdits {
  set(context: CommandContext, name: string, rules: readonly string[]): void | Promise<Completion>
  delete(context: CommandContext, names: readonly string[]): void | Promise<Completion>
  load(context: CommandContext): void | Promise<Completion>
  /** Why such a command cannot be queued in a transaction; undefined if it can. */
  refuseInMulti(context: CommandContext, request: Request): Refusal | undefined
}
