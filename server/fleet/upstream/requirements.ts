import { scriptOf } from './script.ts'

/** A command that a feature needs, and the channel that it needs it for, if any. Byte strings. */
export type Requirement = readonly [command: string, channel?: string]

const HASHES = 'hget hset hdel hlen hgetall'

/** The commands of every gateway. */
export const PUBSUB_COMMANDS =
  'info role publish spublish subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe multi exec pubsub'

/** The commands of `upstream-control`. */
export const CONTROL_COMMANDS = `eval evalsha time hmget hscan xadd xrange xrevrange ${HASHES}`

/** The commands that each feature needs, by the last segment of its key. */
export const COMMANDS: Readonly<Record<string, string>> = {
  history: `hincrby rpush lpop llen lindex lrange zadd zrem zrange unlink hmget ${HASHES}`,
  presence: `sadd srem srandmember zadd zrem zrange zscore hscan ${HASHES}`,
}

/** Lua: `check(command, target)` reports whether the ACL allows a command, or nil if the command is unknown. */
const CHECK = `
-- Any argument may count as a key or channel, so all are the target. An error means an unknown command or, on some servers, the wrong arity.
local function check(command, target)
  local call = string.sub(command, 1, 4) == 'eval' and {command, 0, 1, target} or {command, target, target, target}
  for count = #call, 1, -1 do
    local isKnown, isAllowed = pcall(redis.acl_check_cmd, unpack(call, 1, count))
    if isKnown then return isAllowed end
  end
end
`

/** Lua: adds to the list `denied` the commands of a feature, and any more, that the ACL denies on the script's key. */
export function findDenied(feature: 'history' | 'presence', ...more: string[]): string {
  return `${CHECK}
for command in string.gmatch('${[COMMANDS[feature], ...more].join(' ')}', '%S+') do
  if check(command, KEYS[1]) == false then denied[#denied + 1] = '+' .. command end
end
`
}

/**
 * Fails with the commands that the upstream lacks, or that its ACL denies. It calls none of them, so it changes nothing and adds no
 * ACL LOG entry. ARGV: the feature, then each requirement's command and channel (or an empty string).
 */
export const CHECK_REQUIREMENTS = scriptOf(`#!lua flags=no-writes,allow-oom
local key, missing, denied = KEYS[1], {}, {}
${CHECK}
for at = 2, #ARGV, 2 do
  local command, channel = ARGV[at], ARGV[at + 1]
  local isAllowed = check(command, channel == '' and key or channel)
  if isAllowed == nil then missing[#missing + 1] = string.upper(command) end
  if isAllowed == false then denied[#denied + 1] = '+' .. command .. (channel == '' and '' or ' on ' .. channel) end
end
if #missing > 0 then return redis.error_reply('ERR ' .. ARGV[1] .. ' needs commands that are not available: ' .. table.concat(missing, ' ')) end
if #denied > 0 then return redis.error_reply('NOPERM ' .. ARGV[1] .. ' needs ' .. table.concat(denied, ' ')) end
return 1
`)

/** A shard channel that is named like the companion channels of a key, and belongs to no room or channel. */
export function probeChannel(key: string): string {
  return `${key}:c:`
}

/**
 * The arguments of {@link CHECK_REQUIREMENTS} for the feature that owns a key.
 *
 * @param more Requirements that depend on the configuration.
 */
export function requirementArguments(key: string, more: readonly Requirement[]): string[] {
  const feature = key.slice(key.lastIndexOf(':') + 1)
  const commands = [...(COMMANDS[feature]?.split(' ') ?? []), 'time', 'evalsha', 'sunsubscribe']
  const all: readonly Requirement[] = [
    ...commands.map((command) => [command] as const),
    ['ssubscribe', probeChannel(key)],
    ['spublish', probeChannel(key)],
    ...more,
  ]
  return [feature, ...all.flatMap(([command, channel = '']) => [command, channel])]
}
