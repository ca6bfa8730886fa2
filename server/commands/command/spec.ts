import type { Guards } from './guards/description.ts'
import type { CommandFacts } from './facts.ts'
import type { Behavior, CommandSpec } from './context.ts'

/** Everything about a command but its name, which is its key in the family's record. */
export interface CommandData extends CommandFacts, Behavior {
  readonly guards: Guards
  /** By name; each has all its fields itself, so that nothing is inherited. */
  readonly subcommands?: CommandRecord
}

/** Commands by name. */
export type CommandRecord = Readonly<Record<string, CommandData>>

/** Lists commands in the order of the record, each container followed by its subcommands. */
export function specsOf(commands: CommandRecord): CommandSpec[] {
  return Object.entries(commands).flatMap(([name, { subcommands = {}, guards, ...spec }]) => [
    { ...spec, ...guards, name },
    ...specsOf(subcommands).map((sub) => ({ ...sub, name: `${name}|${sub.name}` })),
  ])
}
