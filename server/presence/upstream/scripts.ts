import { EVENT_FEED, EVENT_PREFIX } from '../../../shared/protocol/event-channels.ts'
import { findDenied } from '../../fleet/upstream/requirements.ts'
import { scriptOf } from '../../fleet/upstream/script.ts'
import { JSON_FIELD } from './json-field.ts'

/** The layout of the keys. A gateway leaves any other alone. */
export const FORMAT = '1'

/** Changes of one call, which keep it within a few milliseconds. */
export const BATCH_CHANGES = 200

/** Until then, a gateway with rules may return and publish the `leave` events. */
const ABANDONED_MS = 300_000

/**
 * A holder is one gateway on one connection. The keys, after the name of the state:
 *
 * | key           | type       | content                                                                  |
 * | ------------- | ---------- | ------------------------------------------------------------------------ |
 * |               | hash       | format, origin                                                           |
 * | `:holders`    | sorted set | holders by the end of their lease                                        |
 * | `:h:<holder>` | set        | its members: `<length of the room> <room><user>`                         |
 * | `:r:<room>`   | hash       | user: `<holders, each with a comma> <profile>`                           |
 * | `:deadlines`  | sorted set | members whose state has a TTL, named as in a holder's set, by its end    |
 * | `:expiring`   | hash       | member: the state that its deadline belongs to, as a profile             |
 *
 * The origin is the newest holder. A gateway creates a holder before it reads from a node, so no earlier master has the origin that it reads.
 *
 * A profile is `<length of the info> <length of the state> <info><state>`, with `-` as the length of a missing value. The scripts write above
 * `maxmemory` too: a rejected leave would be a ghost, and members are bounded by the gateways' connections.
 */
const OPENING = `#!lua flags=allow-oom
local state = KEYS[1]
local holders, rooms = state .. ':holders', state .. ':r:'
local deadlines, expiring = state .. ':deadlines', state .. ':expiring'
local format = redis.call('HGET', state, 'format')
if format and format ~= '${FORMAT}' then
  return redis.error_reply('ERR presence has format ' .. format .. ', and this gateway supports only format ${FORMAT}: upgrade it')
end
`

/**
 * Checks permissions before the first write: a script is not rolled back, and the error of a denied call may not name what it lacks.
 *
 * ARGV: 1 the caller's holder, 2 the classes of events: `m` for members, `o` for occupancy, `f` for the feed.
 */
const PERMISSIONS = `
local own = state .. ':h:' .. ARGV[1]
local hasMembers, hasOccupancy = string.find(ARGV[2], 'm'), string.find(ARGV[2], 'o')
local hasFeed = (hasMembers or hasOccupancy) and string.find(ARGV[2], 'f')
local denied, checked = {}, {}

local function need(command, target, ...)
  if redis.acl_check_cmd(command, target, ...) then return end
  -- Each retry has another holder, whose key would make the problem new, and logged, each time.
  denied[#denied + 1] = '+' .. command .. (target == own and '' or ' on ' .. target)
end
local function needEvent(isOn, kind, room)
  if isOn then need('publish', '${EVENT_PREFIX}' .. kind .. ':' .. room, '') end
end
local function needRoom(room)
  if checked[room] or #denied > 0 then return end
  checked[room] = true
  need('hset', rooms .. room, 0, 0)
  need('spublish', state .. ':c:' .. room, '')
  needEvent(hasMembers, 'join', room)
  needEvent(hasMembers, 'leave', room)
  needEvent(hasOccupancy, 'occupied', room)
  needEvent(hasOccupancy, 'vacated', room)
end
local function denial()
  return redis.error_reply('NOPERM presence needs ' .. table.concat(denied, ' '))
end
need('sadd', own, 0)
need('srem', own, 0)
need('hdel', rooms, 0)
need('hlen', rooms)
if hasFeed then need('publish', '${EVENT_FEED}', '') end
`

/**
 * Changes to rooms. Each room's changes go out as one message on its companion channel: `<count> `, then for each user
 * `<length of the user> <length of the profile> <user><profile>`, with an empty profile for a leave, then `0 <origin>`.
 *
 * It follows {@link PERMISSIONS}.
 */
const CHANGES = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local isHeld = (tonumber(redis.call('ZSCORE', holders, ARGV[1])) or 0) > now
local counts, changes = {}, {}

local function read(room, user)
  counts[room] = counts[room] or redis.call('HLEN', rooms .. room)
  local line = redis.call('HGET', rooms .. room, user)
  if line then return string.match(line, '^(%S*) (.*)$') end
end
local function report(room, user, profile)
  changes[room] = changes[room] or {}
  table.insert(changes[room], #user .. ' ' .. #profile .. ' ' .. user .. profile)
end
${JSON_FIELD}
local function notify(isOn, kind, room, user)
  if not isOn then return end
  redis.call('PUBLISH', '${EVENT_PREFIX}' .. kind .. ':' .. room, user or '')
  if not hasFeed then return end
  local member = user and ',' .. jsonField('user', user) or ''
  redis.call('PUBLISH', '${EVENT_FEED}', '{"type":"' .. kind .. '",' .. jsonField('channel', room) .. member .. '}')
end
local function split(profile)
  local _, stop, infoLength, stateLength = string.find(profile, '^(%S+) (%S+) ')
  local middle = stop + (tonumber(infoLength) or 0)
  return infoLength, stateLength, string.sub(profile, stop + 1, middle), string.sub(profile, middle + 1)
end
local function combine(withInfo, withState)
  local infoLength, _, info = split(withInfo)
  local _, stateLength, _, value = split(withState)
  return infoLength .. ' ' .. stateLength .. ' ' .. info .. value
end
local function itemOf(room, user) return #room .. ' ' .. room .. user end
local function memberOf(item)
  local _, stop, length = string.find(item, '^(%d+) ')
  return string.sub(item, stop + 1, stop + length), string.sub(item, stop + length + 1)
end
local function stateOf(profile) return combine('- - ', profile) end
local function dropDeadline(item)
  if redis.call('ZREM', deadlines, item) == 1 then redis.call('HDEL', expiring, item) end
end
local function leave(holder, room, user)
  local held, profile = read(room, user)
  if not held then return end
  held = string.gsub(held, holder .. ',', '')
  if held ~= '' then return redis.call('HSET', rooms .. room, user, held .. ' ' .. profile) end
  redis.call('HDEL', rooms .. room, user)
  dropDeadline(itemOf(room, user))
  counts[room] = counts[room] - 1
  report(room, user, '')
  notify(hasMembers, 'leave', room, user)
  notify(hasOccupancy and counts[room] == 0, 'vacated', room)
end
local function publishChanges()
  local origin = redis.call('HGET', state, 'origin') or ''
  for room, items in pairs(changes) do
    redis.call('SPUBLISH', state .. ':c:' .. room, counts[room] .. ' ' .. table.concat(items) .. '0 ' .. origin)
  end
end
`

/**
 * Applies a holder's changes. ARGV: as {@link PERMISSIONS}, then kind, room, user and profile of each. The kinds are `join` (or new info),
 * `restore` (join without replacing the info), `leave` and `state <TTL in ms, or 0> <nx, or nothing>`.
 *
 * @returns 0 if the holder has lapsed and nothing was done, 1 if all was done, 2 if the user of a `state` is no member, 3 if `nx`
 *   found a state.
 */
export const APPLY = scriptOf(`${OPENING}${PERMISSIONS}
need('zadd', deadlines, 0, 0)
need('zrem', deadlines, 0)
for at = 4, #ARGV, 4 do needRoom(ARGV[at]) end
if #denied > 0 then return denial() end
${CHANGES}
if not isHeld then return 0 end
local holder, result = ARGV[1], 1
-- A state past its deadline counts as none, although no renewal has cleared it yet.
local function hasState(item, profile)
  if stateOf(profile) == '- - ' then return false end
  local deadline = tonumber(redis.call('ZSCORE', deadlines, item))
  return not (deadline and deadline <= now)
end
local function setDeadline(item, ttl, given)
  if ttl == '0' then return dropDeadline(item) end
  redis.call('ZADD', deadlines, now + ttl, item)
  -- 0.6.0 reads this, and ignores a deadline without it.
  redis.call('HSET', expiring, item, given)
end
for at = 3, #ARGV, 4 do
  local kind, room, user, given = ARGV[at], ARGV[at + 1], ARGV[at + 2], ARGV[at + 3]
  local item = itemOf(room, user)
  local ttl, condition = string.match(kind, '^state (%d+) (.*)$')
  -- The holder's set always names more than the rooms do, so that a script that fails halfway leaves no ghost.
  if kind == 'leave' then
    leave(holder, room, user)
    redis.call('SREM', own, item)
  else
    local held, stored = read(room, user)
    local profile = stored or given
    if condition == 'nx' and stored and hasState(item, stored) then
      result = 3
    elseif ttl then
      profile = stored and combine(stored, given)
      if stored then setDeadline(item, ttl, given) end
    else
      redis.call('SADD', own, item)
      if stored and kind == 'join' then profile = combine(given, stored) end
      if not string.find(held or '', holder, 1, true) then held = (held or '') .. holder .. ',' end
    end
    if profile then redis.call('HSET', rooms .. room, user, held .. ' ' .. profile) else result = 2 end
    if profile ~= stored then report(room, user, profile) end
    if profile and not stored then
      counts[room] = counts[room] + 1
      notify(hasOccupancy and counts[room] == 1, 'occupied', room)
      notify(hasMembers, 'join', room, user)
    end
  end
end
publishChanges()
return result
`)

/**
 * Renews or creates a holder, clears some expired states, and removes some members of a lapsed holder. ARGV: as {@link PERMISSIONS},
 * 3 lease in ms, 4 `new` to create it, then a sample room of each rule.
 *
 * @returns 0 if the holder has lapsed, 1 if it is renewed, 2 if there is also more to remove.
 */
export const RENEW = scriptOf(`${OPENING}${PERMISSIONS}
-- All that presence needs, so that an idle gateway notices a lost permission too.
if #denied == 0 then ${findDenied('presence', 'eval', 'evalsha')} end
need('ssubscribe', state .. ':c:')
need('sunsubscribe', state .. ':c:')
for at = 5, #ARGV do needRoom(ARGV[at]) end
if #denied > 0 then return denial() end
${CHANGES}
if ARGV[4] ~= 'new' and not isHeld then return 0 end
local lapsed = redis.call('ZRANGE', holders, 0, now, 'BYSCORE', 'LIMIT', 0, 1)[1]
local theirs = state .. ':h:' .. (lapsed or '')
local function checkedMembers(items)
  local members = {}
  for at, item in ipairs(items) do
    members[at] = {memberOf(item)}
    needRoom(members[at][1])
  end
  return members
end
local function expire(room, user)
  local item, held, stored = itemOf(room, user), read(room, user)
  if stored then
    local profile = combine(stored, '- - ')
    redis.call('HSET', rooms .. room, user, held .. ' ' .. profile)
    report(room, user, profile)
  end
  dropDeadline(item)
end
local items = lapsed and redis.call('SRANDMEMBER', theirs, ${BATCH_CHANGES}) or {}
local members = checkedMembers(items)
local due = checkedMembers(redis.call('ZRANGE', deadlines, 0, now, 'BYSCORE', 'LIMIT', 0, ${BATCH_CHANGES}))
if #denied > 0 then return denial() end
if ARGV[4] == 'new' then redis.call('HSET', state, 'format', '${FORMAT}', 'origin', ARGV[1]) end
redis.call('ZADD', holders, now + ARGV[3], ARGV[1])
if not lapsed and #due == 0 then return 1 end
for _, member in ipairs(due) do expire(unpack(member)) end
for _, member in ipairs(members) do leave(lapsed, unpack(member)) end
if #items > 0 then redis.call('SREM', theirs, unpack(items)) elseif lapsed then redis.call('ZREM', holders, lapsed) end
publishChanges()
return (lapsed or #due == ${BATCH_CHANGES}) and 2 or 1
`)

/**
 * Removes members that no gateway has cared for since {@link ABANDONED_MS}, as after the last rule was removed. No client watches them.
 *
 * @returns 1 if work may be left, 0 if none is due, or nothing if no member is stored.
 */
export const SWEEP_ABANDONED = scriptOf(`${OPENING}
local holder, endsAt = unpack(format and redis.call('ZRANGE', holders, -1, -1, 'WITHSCORES') or {})
if not holder then return nil end
local ARGV, hasMembers, hasOccupancy, hasFeed = {holder}
${CHANGES}
if endsAt + ${ABANDONED_MS} > now then return 0 end
local theirs = state .. ':h:' .. holder
local items = redis.call('SRANDMEMBER', theirs, ${BATCH_CHANGES})
for _, item in ipairs(items) do leave(holder, memberOf(item)) end
if #items > 0 then redis.call('SREM', theirs, unpack(items)) else redis.call('ZREM', holders, holder) end
return 1
`)

/** Shortens the leases of holders. ARGV: ms that they have left at most, then the holders. */
export const RELEASE = scriptOf(`${OPENING}
local time = redis.call('TIME')
local endsAt = time[1] * 1000 + math.floor(time[2] / 1000) + ARGV[1]
for at = 2, #ARGV do redis.call('ZADD', holders, 'XX', 'LT', endsAt, ARGV[at]) end
return 1
`)

/** ARGV: the room, `presence-max-list`. @returns Its count, the origin, and users and lines unless it is larger. */
export const SNAPSHOT = scriptOf(`${OPENING}
local count, origin = redis.call('HLEN', rooms .. ARGV[1]), redis.call('HGET', state, 'origin') or ''
if count > tonumber(ARGV[2]) then return {count, origin} end
return {count, origin, redis.call('HGETALL', rooms .. ARGV[1])}
`)

/** ARGV: rooms. @returns The count of each. */
export const COUNT = scriptOf(`${OPENING}
local counts = {}
for at, room in ipairs(ARGV) do counts[at] = redis.call('HLEN', rooms .. room) end
return counts
`)

/** ARGV: room, cursor, count. @returns As HSCAN. */
export const SCAN = scriptOf(`${OPENING}
return redis.call('HSCAN', rooms .. ARGV[1], ARGV[2], 'COUNT', ARGV[3])
`)
