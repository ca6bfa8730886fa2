import { scriptOf } from '../../upstream/script.ts'
import {
  digestOf,
  GUESTS,
  GUESTS_PART,
  NEARLY_FULL,
  SAMPLED_USERS,
  SWEPT_IDS,
} from '../once/once.ts'

/** The layout of the hash. A gateway leaves any other alone. */
const FORMAT = '1'

/** The reasons why {@link PUBLISH_ONCE} does not publish a message. */
export const UNPUBLISHED = { unknown: 0, repeat: 1, reused: 2 } as const

/** Steps of each kind in one call of {@link SWEEP_IDS}. */
const SWEEP_STEPS = 200

/** The fields that {@link OPENING} expects at the start of the list `fields`. */
const STATE = "'format', 'total', 'head', 'tail', 'largest'"

const GUESTS_DIGEST = digestOf([GUESTS])

/** The last of `fields`. */
const GUESTS_FIELD = `'u${GUESTS_DIGEST}'`

/** Reads `fields` into `stored`. Code that runs for each id uses locals, and `format`, because `..` prints a number as a float. */
const OPENING = `local ids, call, format, match, min = KEYS[1], redis.call, string.format, string.match, math.min
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local stored = call('HMGET', ids, unpack(fields))
if stored[1] and stored[1] ~= '${FORMAT}' then
  return redis.error_reply('ERR publish ids have format ' .. stored[1] .. ', and this gateway supports only format ${FORMAT}: upgrade it')
end`

/** Removes ids. Each function leaves the hash consistent. Needs {@link OPENING}, `user` and `window`. */
const STORE = `local total, head, tail, largest = (stored[2] or 0) + 0, (stored[3] or 0) + 0, (stored[4] or 0) + 0, stored[5] or user
local evicted, lostMs, ranges = 0, 0, {}
-- The slots of a user. Pass its field if that has been read.
local function rangeOf(owner, text)
  if not ranges[owner] then
    if text == nil then text = call('HGET', ids, 'u' .. owner) end
    local first, stop = match(text or '0 0', '^(%d+) (%d+)$')
    ranges[owner] = {owner = owner, first = first + 0, size = stop - first}
  end
  return ranges[owner]
end
-- Removes a user's oldest ids: at most count, and none whose window lasts beyond untilTime, if given. Returns their number.
local function dropOldest(range, count, untilTime)
  count = min(count, range.size)
  if count <= 0 then return 0 end
  local doomed, expired, expiredEnds, dropped = {}, {}, {}, 0
  while dropped < count do
    -- Reads ahead in growing steps, because even the oldest id may have to stay.
    local slots = {}
    for at = 1, min(count - dropped, untilTime and 1 + 3 * dropped or count) do
      slots[at] = format('s%s%d', range.owner, range.first + dropped + at - 1)
    end
    local texts = call('HMGET', ids, unpack(slots))
    for at = 1, #slots do
      local ends, id = match(texts[at], '^(%d+) (.*)$')
      local endsAt = ends + 0
      if untilTime and endsAt > untilTime then
        count = dropped
        break
      end
      doomed[#doomed + 1], dropped = slots[at], dropped + 1
      if endsAt > now then
        doomed[#doomed + 1], evicted = id, evicted + 1
        if endsAt - now > lostMs then lostMs = endsAt - now end
      else
        expired[#expired + 1], expiredEnds[#expired + 1] = id, ends
      end
    end
  end
  if dropped == 0 then return 0 end
  if #expired > 0 then
    -- An id may have been used again since its window ended.
    for at, text in ipairs(call('HMGET', ids, unpack(expired))) do
      if match(text or '', '^%d+') == expiredEnds[at] then doomed[#doomed + 1] = expired[at] end
    end
  end
  range.first, range.size, total = range.first + dropped, range.size - dropped, total - dropped
  call('HDEL', ids, unpack(doomed))
  call('HSET', ids, 'u' .. range.owner, format('%d %d', range.first, range.first + range.size), 'total', format('%d', total))
  return dropped
end
local function peek()
  return match(call('HGET', ids, format('q%d', head)) or '', '^(%d+) (.*)$')
end
-- Moves the first users to the end of the queue, and removes those without ids.
local function rotate(count, due)
  local doomed, owners, names, words = {}, {}, {}, {}
  for at = 1, count do doomed[at] = format('q%d', head + at - 1) end
  local entries = call('HMGET', ids, unpack(doomed))
  for at = 1, count do
    owners[at] = match(entries[at], ' (.*)')
    names[at] = 'u' .. owners[at]
  end
  for at, text in ipairs(call('HMGET', ids, unpack(names))) do
    if rangeOf(owners[at], text).size > 0 then
      words[#words + 1] = format('q%d', tail)
      words[#words + 1] = due and format('%d %s', due, owners[at]) or entries[at]
      tail = tail + 1
    else
      doomed[#doomed + 1] = names[at]
    end
  end
  head = head + count
  call('HDEL', ids, unpack(doomed))
  call('HSET', ids, 'head', format('%d', head), 'tail', format('%d', tail), unpack(words))
end
local function expire(steps)
  while steps > 0 do
    local due, owner = peek()
    if not due or due + 0 > now and total > 0 then break end
    steps = steps - dropOldest(rangeOf(owner), steps, now)
    if steps > 0 then rotate(1, now + window) end
    steps = steps - 1
  end
end
-- Evicts from guests, and then each id from the user who has the most, among all whose ranges have been read.
local function shrink(most, steps)
  if total > most and stored[#fields] then
    local guests = rangeOf('${GUESTS_DIGEST}', stored[#fields])
    steps = steps - dropOldest(guests, min(total - most, steps, guests.size - math.ceil(most * ${GUESTS_PART})))
  end
  while total > most and steps > 0 do
    local count = min(total - most, steps)
    steps = steps - count
    local size = rangeOf(largest).size
    -- A user who keeps over half is the largest. The queue still moves, which removes users without ids.
    if size < total then rotate(2 * size > total + count and 1 or min(${SAMPLED_USERS} * count, tail - head)) end
    local ranked = {}
    for owner, range in pairs(ranges) do
      -- The publisher wins a tie, and so keeps its newest id.
      ranked[#ranked + 1], range.weight, range.losses = range, range.size - (owner == user and 0.5 or 0), 0
    end
    table.sort(ranked, function(a, b) return a.weight > b.weight end)
    local at = 1
    for _ = 1, count do
      local range, following = ranked[at], ranked[at + 1]
      if range.weight < 1 then break end
      range.weight, range.losses = range.weight - 1, range.losses + 1
      at = following and following.weight > range.weight and at + 1 or 1
    end
    for _, range in ipairs(ranked) do dropOldest(range, range.losses) end
  end
end
local function saveLargest()
  local size = rangeOf(largest).size
  for owner, range in pairs(ranges) do
    if range.size > size then largest, size = owner, range.size end
  end
  if largest ~= stored[5] then call('HSET', ids, 'largest', largest) end
end`

/**
 * Checks the ids of one user's messages, publishes and stores the ids, atomically. All ids are in one hash, so that the script needs
 * no command beyond those of the control plane, and no eviction policy for keys with a TTL can remove them. Users and ids are digests.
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
 * {@link GUESTS} is stored as a user like any other.
 *
 * ARGV: 1 user, 2 window in ms, 3 `<limit> <limit of a store that is above that>`, 4 limit of the user, 5 `keptMs`, 6 channel of the notes. Then for each message: `i<id>`, digest,
 * index, action, channel, payload, and its note or nothing. The action is `check`, `drop`, or a number to add to the receiver count.
 *
 * @returns For each message its receiver count, an error, or a list: one of {@link UNPUBLISHED}, and the first count of a repeat. Then the number
 *   of evicted ids, `Once.share` or nil, and `Once.lostMs`, if any id is new.
 */
export const PUBLISH_ONCE = scriptOf(`#!lua flags=allow-oom
local ARGV, user, window, count = ARGV, ARGV[1], ARGV[2] + 0, (#ARGV - 6) / 7
local fields = {${STATE}, 'u' .. user, ARGV[7]}
for at = 2, count do fields[6 + at] = ARGV[7 * at] end
fields[7 + count] = ${GUESTS_FIELD}
${OPENING}
local check, try, canStore = redis.acl_check_cmd, redis.pcall, false
local nextSlot, ends = match(stored[6] or ' 0', ' (%d+)') + 0, format('%d ', now + window)
local reply, words, length, written, added = {}, {}, 0, {}, 0
local function publish(known, field, digest, index, action, channel, payload, note)
  known = written[field] or known
  if known then
    local itsEnd, usedFor, answers = match(known, '^(%d+) (%S+)(.*)$')
    if itsEnd and itsEnd + 0 > now then
      if usedFor ~= digest then return {${UNPUBLISHED.reused}} end
      local first = match(answers, ' ' .. index .. '=(%d+)')
      if first then return {${UNPUBLISHED.repeat}, first + 0} end
    else
      known = false
    end
  end
  if action == 'check' then return {${UNPUBLISHED.unknown}} end
  -- A script is not rolled back, so it must not fail between publishing and storing.
  canStore = canStore or check('hset', ids, '', '') and check('hget', ids, '') and check('hdel', ids, '')
  if not (canStore and check('publish', channel, '')) then
    return redis.error_reply('NOPERM XPUBLISH needs +hset +hget +hdel on ' .. ids .. ' and +publish on the channel')
  end
  local receivers = 0
  if action ~= 'drop' then
    local noted = note ~= '' and try('SPUBLISH', ARGV[6], note)
    if noted and type(noted) == 'table' then return noted end
    receivers = try('PUBLISH', channel, payload)
    if type(receivers) == 'table' then return receivers end
    if action ~= '0' then receivers = math.max(0, receivers + action) end
  end
  written[field] = (known or ends .. digest) .. ' ' .. index .. format('=%d', receivers)
  words[length + 1] = field
  words[length + 2] = written[field]
  length = length + 2
  if not known then
    words[length + 1] = format('s%s%d', user, nextSlot + added)
    words[length + 2] = ends .. field
    length, added = length + 2, added + 1
  end
  return receivers
end
for at = 1, count do reply[at] = publish(stored[6 + at], unpack(ARGV, 7 * at, 7 * at + 6)) end
if length == 0 then return reply end

${STORE}
local own = rangeOf(user, stored[6])
if not stored[6] then
  tail = tail + 1
  call('HSET', ids, format('q%d', tail - 1), ends .. user, 'format', '${FORMAT}', 'head', format('%d', head), 'tail', format('%d', tail))
end
own.size, total = own.size + added, total + added
call('HSET', ids, fields[6], format('%d %d', own.first, own.first + own.size), 'total', format('%d', total), unpack(words))
if added == 0 then return reply end

-- The new ids are stored first, so that a large batch evicts its own before those of users with fewer.
local steps, kept = added - 1 + ${SWEPT_IDS}, ARGV[5] + 0
local limit, ceiling = match(ARGV[3], '(%d+) (%d+)')
limit = math.max(limit + 0, min(total - added, ceiling + 0))
expire(steps)
dropOldest(own, min(own.size - ARGV[4], steps), kept > 0 and now + window - kept)
shrink(limit, steps)
saveLargest()
reply[count + 1], reply[count + 2], reply[count + 3] = evicted, false, lostMs
if total >= limit * ${NEARLY_FULL} then reply[count + 2] = (user == '${GUESTS_DIGEST}' and own or rangeOf(largest)).size end
return reply
`)

/**
 * Removes expired ids and those above the limit, and the hash with the last one. ARGV: the window in ms, the limit.
 *
 * @returns -1 if it has evicted ids down to the limit, or else 1 if work may be left.
 */
export const SWEEP_IDS = scriptOf(`#!lua flags=allow-oom
local user, fields, window = '', {${STATE}, ${GUESTS_FIELD}}, tonumber(ARGV[1])
${OPENING}
if not stored[1] then return 0 end
${STORE}
local totalBefore, usersBefore = total, tail - head
-- A backend has most ids, and may not be due for another window.
dropOldest(rangeOf(largest), ${SWEEP_STEPS}, now)
expire(${SWEEP_STEPS})
shrink(tonumber(ARGV[2]), ${SWEEP_STEPS})
if head == tail then
  call('HDEL', ids, ${STATE})
  return 0
end
saveLargest()
local removed = totalBefore - total + usersBefore - (tail - head)
if evicted > 0 and total <= tonumber(ARGV[2]) then return -1 end
return (removed >= ${SWEEP_STEPS} or (tonumber((peek())) or now) < now) and 1 or 0
`)
