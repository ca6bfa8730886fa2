import type { RespValue } from '../../../shared/resp/types.ts'
import { byteStringOf } from '../../delivery/segment.ts'
import type { Message } from '../../pubsub/registry.ts'
import { numbersOf } from '../../upstream/replies.ts'
import { scriptOf } from '../../upstream/script.ts'
import { NOT_PUBLISHED, type PublishAnswer } from '../answer.ts'
import { digestOf, KEY_REUSED, SAMPLED_USERS, SWEPT_IDS, type Once } from '../once/once.ts'

/** The layout of the hash. A gateway leaves any other alone. */
const FORMAT = '1'

/** The first item of the script's reply. The others are the receiver count and the number of evicted ids. */
const OUTCOMES = { unknown: 0, first: 1, repeat: 2, reused: 3 } as const

/** Steps of each kind in one call of {@link SWEEP_IDS}. */
const SWEEP_STEPS = 200

/** Needs `field`. */
const OPENING = `local ids = KEYS[1]
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local format, total, head, tail, largest, known = unpack(redis.call('HMGET', ids, 'format', 'total', 'head', 'tail', 'largest', field))
if format and format ~= '${FORMAT}' then
  return redis.error_reply('ERR publish ids have format ' .. format .. ', and this gateway supports only format ${FORMAT}: upgrade it')
end`

/** Removes ids. Needs {@link OPENING}, `user` and `window`. */
const STORE = `total, head, tail, largest = tonumber(total) or 0, tonumber(head) or 0, tonumber(tail) or 0, largest or user
local evicted = 0
local function rangeOf(owner)
  local first, stop = string.match(redis.call('HGET', ids, 'u' .. owner) or '', '^(%d+) (%d+)$')
  return tonumber(first), tonumber(stop)
end
local function sizeOf(owner)
  local first, stop = rangeOf(owner)
  return first and stop - first or 0
end
-- Removes a user's oldest id, unless its window lasts beyond a time.
local function dropOldest(owner, untilTime)
  local first, stop = rangeOf(owner)
  if first == stop then return false end
  local slot = 's' .. owner .. first
  local slotEnds, id = string.match(redis.call('HGET', ids, slot), '^(%d+) (.*)$')
  if tonumber(slotEnds) > untilTime then return false end
  if tonumber(slotEnds) > now then evicted = evicted + 1 end
  -- The id may have been used again since its window ended.
  if string.match(redis.call('HGET', ids, id) or '', '^%d+') == slotEnds then redis.call('HDEL', ids, id) end
  redis.call('HDEL', ids, slot)
  redis.call('HSET', ids, 'u' .. owner, (first + 1) .. ' ' .. stop)
  total = total - 1
  return true
end
local function enqueue(owner, due)
  redis.call('HSET', ids, 'q' .. tail, due .. ' ' .. owner)
  tail = tail + 1
end
local function peek()
  return string.match(redis.call('HGET', ids, 'q' .. head) or '', '^(%d+) (.*)$')
end
-- Moves the first user to the end of the queue, or removes it if it has no ids.
local function rotate(owner, due)
  redis.call('HDEL', ids, 'q' .. head)
  head = head + 1
  local size = sizeOf(owner)
  if size > 0 then enqueue(owner, due) else redis.call('HDEL', ids, 'u' .. owner) end
  return size
end
local function expire(steps)
  for _ = 1, steps do
    local due, owner = peek()
    if not due or tonumber(due) > now and total > 0 then break end
    if not dropOldest(owner, now) then rotate(owner, now + window) end
  end
end
local function shrink(most, steps)
  for _ = 1, steps do
    if total <= most then break end
    local largestSize = sizeOf(largest)
    -- A user with over half is the largest. The queue still moves, which removes users without ids.
    for _ = 1, 2 * largestSize > total and 1 or ${SAMPLED_USERS} do
      local due, owner = peek()
      local size = due and rotate(owner, due) or 0
      if size > largestSize then largest, largestSize = owner, size end
    end
    dropOldest(largestSize > sizeOf(user) and largest or user, math.huge)
  end
end`

/**
 * Checks an id, publishes and stores the id, atomically. All ids are in one hash, so that the script needs no command beyond those of the
 * control plane, and no eviction policy for keys with a TTL can remove them. Users and ids are digests.
 *
 * | field             | value                                                                 |
 * | ----------------- | --------------------------------------------------------------------- |
 * | `format`, `total` | the layout, and the number of ids                                     |
 * | `largest`         | the user with the most ids seen so far, whom a sample could miss      |
 * | `i<id>`           | `<end of its window> <digest>`, then ` <index>=<receivers>` for each  |
 * | `u<user>`         | `<first> <next>`: the range of its slots                              |
 * | `s<user><n>`      | `<end of its window> i<id>`, oldest first                             |
 * | `q<n>`            | `<due> <user>`: each user once, from `head` up to `tail`, for sweeps  |
 *
 * ARGV: as {@link onceArguments}.
 */
export const PUBLISH_ONCE = scriptOf(`#!lua flags=allow-oom
local user, field, digest, index, action, channel, payload, noteChannel, note = unpack(ARGV)
local window, most, mostOfUser, adjustment = tonumber(ARGV[10]), tonumber(ARGV[11]), tonumber(ARGV[12]), tonumber(ARGV[13])
${OPENING}
local ends, usedFor, answers = string.match(known or '', '^(%d+) (%S+)(.*)$')
local isKnown = ends and tonumber(ends) > now
if isKnown then
  if usedFor ~= digest then return {${OUTCOMES.reused}} end
  local first = string.match(answers, ' ' .. index .. '=(%d+)')
  if first then return {${OUTCOMES.repeat}, tonumber(first)} end
end
if action == 'check' then return {${OUTCOMES.unknown}} end

-- A script is not rolled back, so it must not fail between publishing and storing.
local check = redis.acl_check_cmd
if not (check('hset', ids, 0, 0) and check('hget', ids, 0) and check('hdel', ids, 0) and check('publish', channel, '')) then
  return redis.error_reply('NOPERM XPUBLISH needs +hset +hget +hdel on ' .. ids .. ' and +publish on the channel')
end
local receivers = 0
if action == 'publish' then
  if note ~= '' then redis.call('SPUBLISH', noteChannel, note) end
  receivers = math.max(0, redis.call('PUBLISH', channel, payload) + adjustment)
end
local answer = ' ' .. index .. '=' .. receivers
if isKnown then
  redis.call('HSET', ids, field, known .. answer)
  return {${OUTCOMES.first}, receivers}
end

${STORE}
expire(${SWEPT_IDS})
local kept = tonumber(ARGV[14])
for _ = 1, math.min(sizeOf(user) - mostOfUser + 1, ${SWEPT_IDS}) do
  if not dropOldest(user, kept > 0 and now + window - kept or math.huge) then break end
end
shrink(most - 1, ${SWEPT_IDS})

local first, stop = rangeOf(user)
ends = now + window
if not first then
  first, stop = 0, 0
  enqueue(user, ends)
end
if largest ~= user and stop - first >= sizeOf(largest) then largest = user end
redis.call('HSET', ids, field, ends .. ' ' .. digest .. answer, 's' .. user .. stop, ends .. ' ' .. field,
  'u' .. user, first .. ' ' .. (stop + 1), 'format', '${FORMAT}', 'total', total + 1, 'head', head, 'tail', tail, 'largest', largest)
return {${OUTCOMES.first}, receivers, evicted}
`)

/**
 * Removes expired ids and those above the limit, and the hash with the last one. ARGV: the window in ms, the limit.
 *
 * @returns 1 if work may be left.
 */
export const SWEEP_IDS = scriptOf(`#!lua flags=allow-oom
local user, field, window = '', '', tonumber(ARGV[1])
${OPENING}
if not format then return 0 end
${STORE}
local totalBefore, usersBefore = total, tail - head
-- A backend has most ids, and may not be due for another window.
for _ = 1, ${SWEEP_STEPS} do
  if not dropOldest(largest, now) then break end
end
expire(${SWEEP_STEPS})
shrink(tonumber(ARGV[2]), ${SWEEP_STEPS})
if head == tail then
  redis.call('HDEL', ids, 'format', 'total', 'head', 'tail', 'largest')
  return 0
end
redis.call('HSET', ids, 'total', total, 'head', head, 'tail', tail, 'largest', largest)
local removed = totalBefore - total + usersBefore - (tail - head)
return (removed >= ${SWEEP_STEPS} or (tonumber((peek())) or now) < now) and 1 or 0
`)

/**
 * @param note Published directly before the message: see `PublishRouting.noteFor`.
 * @param adjustment Added to the upstream's receiver count.
 */
export function onceArguments(
  { key, payload }: Message,
  { user, id, digest, index, instead, limits }: Once,
  note: Message | undefined,
  adjustment: number,
  maxIds = limits.maxIds,
): string[] {
  const action = instead === undefined ? 'publish' : typeof instead === 'number' ? 'drop' : 'check'
  return [
    digestOf([user]),
    `i${digestOf([user, id])}`,
    digest,
    `${index}`,
    action,
    key,
    action === 'publish' ? byteStringOf(payload) : '',
    note?.key ?? '',
    note ? byteStringOf(note.payload) : '',
    ...[limits.windowMs, maxIds, limits.maxIdsPerUser, adjustment, limits.keptMs ?? 0].map(String),
  ]
}

/** Reads the script's reply, and notes in `once` what it reports. */
export function onceAnswer(reply: RespValue, once: Once): PublishAnswer {
  const [outcome = OUTCOMES.unknown, receivers = 0, evicted = 0] = numbersOf(reply)
  if (outcome === OUTCOMES.reused) return KEY_REUSED
  if (outcome === OUTCOMES.unknown) return once.instead ?? NOT_PUBLISHED
  once.isRepeat = outcome === OUTCOMES.repeat
  once.evicted = evicted
  return receivers
}
