import { findDenied } from '../../fleet/upstream/requirements.ts'
import { scriptOf } from '../../fleet/upstream/script.ts'
import { CHANNEL_OVERHEAD_BYTES, MESSAGE_OVERHEAD_BYTES } from '../tail.ts'
import { AGREEMENT } from './agreement.ts'
import { FLOORS, GROUP_BYTES } from './floors.ts'
import { REMOVAL } from './removal.ts'
import { SHARES } from './shares.ts'

/** The layout of the keys. A gateway leaves any other alone. */
export const FORMAT = '1'

/** Bounds on the work of one call, which keep it within a few milliseconds. */
const EXPIRED_CHANNELS = 100
const EXPIRED_MESSAGES = 500
/** Enough for the largest batch to evict as much as it adds, however small the other channels are. */
const EVICTION_ROUNDS = 8
const READ_MESSAGES = 1_000
const READ_BYTES = 262_144

/**
 * The keys, after the name of the state:
 *
 * | key          | type       | content                                                                                           |
 * | ------------ | ---------- | ------------------------------------------------------------------------------------------------- |
 * |              | hash       | format, epoch, head, broken, rules, globs, indexed, memory, evictions, beat, and `floor:<rule>`   |
 * | `:members`   | hash       | gateway id: `<end of lease> <digest of its rules> <record>`                                       |
 * | `:index`     | hash       | channel: `<floor> <last number> <length> <payload bytes> <memory> <rule>`                         |
 * | `:order`     | sorted set | channels by their last number, for eviction                                                       |
 * | `:expiry`    | sorted set | channels by the time at which their oldest message expires, or they do if they have none          |
 * | `:l:<name>`  | list       | messages: `<epoch> <number> <time> <length of the sender> <sender><payload>`                      |
 *
 * `broken` ends an epoch: every script then reports the epoch 0, until a recorder begins the next one. {@link SHARES} adds two keys, and the
 * fields tallied and stamp. {@link AGREEMENT} adds votes to `:members`, and the fields agreed and replaced. {@link FLOORS} adds
 * a key, and the fields floored and group. {@link REMOVAL} adds the fields adopting and adopted.
 *
 * Code that runs for each message uses locals, and converts with `+ 0`, because `tonumber` parses its argument twice.
 */
const OPENING = `
local ARGV, call, find, format, match = ARGV, redis.call, string.find, string.format, string.match
local state = KEYS[1]
local index, order, expiry = state .. ':index', state .. ':order', state .. ':expiry'
local lists, companions = state .. ':l:', state .. ':c:'
local stored = redis.call('HMGET', state, 'format', 'epoch', 'head', 'memory', 'broken', 'globs', 'tallied', 'stamp')
if stored[1] and stored[1] ~= '${FORMAT}' then
  return redis.error_reply('ERR the history has format ' .. stored[1] .. ', and this gateway supports only format ${FORMAT}: upgrade it')
end
local epoch, head, memory = tonumber(stored[2]) or 0, tonumber(stored[3]) or 0, tonumber(stored[4]) or 0
local live = stored[5] == '1' and 0 or epoch
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
`

/** A channel's line of the index as a table, and changes to its list. */
export const TAILS = `
local function tailOf(line)
  local floor, last, length, bytes, size, rule = match(line, '^(%d+) (%d+) (%d+) (%d+) (%d+) (%d+)$')
  return {floor = floor + 0, last = last + 0, length = length + 0, bytes = bytes + 0, size = size + 0, rule = rule + 0}
end
local function lineOf(tail)
  return format('%d %d %d %d %d %d', tail.floor, tail.last, tail.length, tail.bytes, tail.size, tail.rule)
end
local function account(tail, sign, payloadBytes, senderBytes)
  local size = sign * (${MESSAGE_OVERHEAD_BYTES} + payloadBytes + senderBytes)
  tail.length, tail.bytes, tail.size = tail.length + sign, tail.bytes + sign * payloadBytes, tail.size + size
  memory = memory + size
end
local function clear(channel, tail)
  redis.call('UNLINK', lists .. channel)
  local size = ${CHANNEL_OVERHEAD_BYTES} + #channel
  memory = memory - tail.size + size
  tail.floor, tail.length, tail.bytes, tail.size = tail.last, 0, 0, size
end
local function shift(channel, tail, list)
  local entry = call('LPOP', list)
  if not entry then return clear(channel, tail) end
  local _, stop, number, senderBytes = find(entry, '^[^ ]+ (%d+) [^ ]+ (%d+) ')
  number, senderBytes = number + 0, senderBytes + 0
  account(tail, -1, #entry - stop - senderBytes, senderBytes)
  if number > tail.floor then tail.floor = number end
end
`

/** Binary search in the list `key`. Set `headers` to an empty table for each list. */
export const SEARCH = `
local key, headers
local function headerAt(at)
  if not headers[at] then
    local itsEpoch, number, atMs = string.match(redis.call('LINDEX', key, at), '^(%d+) (%d+) (%d+)')
    headers[at] = {epoch = tonumber(itsEpoch), number = tonumber(number), atMs = tonumber(atMs)}
  end
  return headers[at]
end
-- The first index in [low, high) that passes, or high. Most bounds lie at an end of the list.
local function search(low, high, passes)
  if low == high or passes(headerAt(low)) then return low end
  if not passes(headerAt(high - 1)) then return high end
  while low < high do
    local middle = math.floor((low + high) / 2)
    if passes(headerAt(middle)) then high = middle else low = middle + 1 end
  end
  return low
end
`

/**
 * ARGV: 1 epoch, 2 history-max-memory, which ` trim` may follow (see {@link REMOVAL}), 3 number of rules, then count, bytes, age in ms and length of the literal head of each. Further
 * arguments begin at `rest`.
 */
export const LIMITS = `
local maxMemory, ruleCount = match(ARGV[2], '%S+') + 0, ARGV[3] + 0
local rest = 4 + 4 * ruleCount
local function limit(rule, offset)
  return rule < ruleCount and ARGV[4 + 4 * rule + offset] + 0 or 0
end
local function push(list, first, second)
  local length = #list
  list[length + 1] = first
  list[length + 2] = second
end
${SHARES}`

/**
 * Fails if the user lacks a command that history needs. Otherwise the denial would show only when a message is written, by ending the
 * epoch, and Redis 7.0 would not name the command.
 */
const PERMISSIONS = `
local denied = {}
${findDenied('history')}
if #denied > 0 then return redis.error_reply('NOPERM history needs ' .. table.concat(denied, ' ')) end
`

/** The number of recorders that are connected. They ignore an empty message, and this needs no permission for PUBSUB. */
const CONNECTED = `redis.call('SPUBLISH', state .. ':marks', '')`

/** Only APPEND is rejected above `maxmemory`: the others free memory, or keep the fleet informed. */
export const ALWAYS = `#!lua flags=allow-oom${OPENING}`

/**
 * Records messages, skipping those that are there. Without messages it only reports the head.
 *
 * ARGV: as {@link LIMITS}, the number of the first message, then for each its channel, its rule, and `<length of the sender> <sender><payload>`
 * or nothing if it is too large to keep.
 *
 * @returns Epoch, head, messages written. If it has evicted, then the rule of one such channel and the age of its newest message in ms.
 */
export const APPEND = scriptOf(`#!lua${OPENING}${TAILS}${LIMITS}${FLOORS}${REMOVAL}
local from = rest + 1 + 3 * (head + 1 - ARGV[rest])
if live ~= tonumber(ARGV[1]) or from <= rest or from > #ARGV then return {live, head, 0} end
local count = (#ARGV - from + 1) / 3

-- What a failing script has written stays, so the epoch counts as broken until the last line.
call('HSET', state, 'broken', '1', 'head', head + count)
local isTallied = tallied == head
local channels, slots, used = {}, {}, 0
for at = from, #ARGV, 3 do
  local channel = ARGV[at]
  if not slots[channel] then
    used = used + 1
    channels[used], slots[channel] = channel, used
  end
end
local tails = call('HMGET', index, unpack(channels))
for slot = 1, used do
  local tail = tails[slot] and tailOf(tails[slot])
  tails[slot] = tail
  if tail and tallied then untally(channels[slot], tail) end
end

local expiring, prefix, stamp = {}, ARGV[1] .. ' ', format(' %d ', now)
local ruleText, rule, maxCount, maxBytes, hasFloors
for at = from, #ARGV, 3 do
  local channel, body = ARGV[at], ARGV[at + 2]
  if ARGV[at + 1] ~= ruleText then
    ruleText, rule = ARGV[at + 1], ARGV[at + 1] + 0
    maxCount, maxBytes, hasFloors = limit(rule, 0), limit(rule, 1), nil
  end
  local tail, list = tails[slots[channel]], lists .. channel
  local isNew = not tail
  if isNew then
    if hasFloors == nil then hasFloors = call('HGET', state, 'floor:' .. ruleText) end
    tail = {floor = hasFloors and floorOf(channel, rule) or 0, last = head, length = 0, bytes = 0, size = ${CHANNEL_OVERHEAD_BYTES} + #channel}
    tails[slots[channel]], memory = tail, memory + tail.size
  end
  head = head + 1
  local number = format('%d', head)
  local entry = body == '' and prefix .. number or prefix .. number .. stamp .. body
  if body == '' or maxCount == 0 then
    tail.floor = head
    if isNew then push(expiring, format('%d', now + limit(rule, 2)), channel) end
  else
    if call('RPUSH', list, entry) ~= tail.length + 1 then
      clear(channel, tail)
      call('RPUSH', list, entry)
    end
    if tail.length == 0 then push(expiring, format('%d', now + limit(rule, 2)), channel) end
    local digits = match(body, '^%d+')
    local senderBytes = digits + 0
    account(tail, 1, #body - #digits - 1 - senderBytes, senderBytes)
  end
  tail.last, tail.rule, tail.score = head, rule, number
  while tail.length > maxCount or tail.bytes > maxBytes do shift(channel, tail, list) end
  call('SPUBLISH', companions .. channel, entry)
end

local words = {}
for slot = 1, used do
  words[2 * slot - 1] = channels[slot]
  words[2 * slot] = lineOf(tails[slot])
end
call('HSET', index, unpack(words))
for slot = 1, used do words[2 * slot - 1], words[2 * slot] = tails[slot].score, channels[slot] end
call('ZADD', order, unpack(words))
if #expiring > 0 then call('ZADD', expiry, unpack(expiring)) end
-- Spares catchUp reading them again.
if isTallied then rank(channels, tails) end
for _ = 1, ${EVICTION_ROUNDS} do
  if not evict() or memory <= (tonumber(stored[4]) or 0) then break end
end
saveShares()
call('HSET', state, 'broken', '0', 'memory', math.max(memory, 0))
return {live, head, count, evictedRule, evictedIdleMs}
`)

/** The last item of the reply of {@link SWEEP}. */
export const SWEPT = {
  done: 0,
  more: 1,
  /** Nothing expires before {@link REINDEX} has run. */
  outdated: 2,
  /** Only the accounts of {@link SHARES} are incomplete, and this call has started them over. */
  retallied: 3,
} as const

/**
 * Expires and evicts a bounded amount, and notes that a recorder is alive. ARGV: as {@link LIMITS}, then any word if the caller is no recorder.
 *
 * @returns Epoch, head, one of {@link SWEPT}.
 */
export const SWEEP = scriptOf(`${ALWAYS}${TAILS}${LIMITS}${FLOORS}${REMOVAL}
if live ~= tonumber(ARGV[1]) then return {live, head, ${SWEPT.done}} end
local budget, wasTallied = ${EXPIRED_MESSAGES}, tallied
local inEffect, indexed = unpack(redis.call('HMGET', state, 'rules', 'indexed'))
local isAdopted = inEffect ~= indexed or adopt(${EXPIRED_CHANNELS})
local due = inEffect ~= indexed and {} or redis.call('ZRANGE', expiry, 0, now, 'BYSCORE', 'LIMIT', 0, ${EXPIRED_CHANNELS})
local lines, changes, later = #due > 0 and call('HMGET', index, unpack(due)), {}, {}
-- A key of the wrong type fails here, before any list differs from the index.
local lengths = {}
for at, channel in ipairs(due) do lengths[at] = lines[at] and call('LLEN', lists .. channel) end
for at, channel in ipairs(due) do
  if budget == 0 then break end
  local tail, endsAt = lines[at] and tailOf(lines[at])
  if tail then
    local list = lists .. channel
    local size, maxCount, maxBytes, ageMs = tail.size, limit(tail.rule, 0), limit(tail.rule, 1), limit(tail.rule, 2)
    if lengths[at] ~= tail.length then clear(channel, tail) end
    while tail.length > 0 do
      endsAt = match(call('LINDEX', list, '0'), '^%d+ %d+ (%d+)') + ageMs
      if tail.length > maxCount or tail.bytes > maxBytes then endsAt = now end
      if endsAt > now or budget == 0 then break end
      shift(channel, tail, list)
      budget, endsAt = budget - 1, nil
    end
    tally(channel, tail, tail.size - size)
  end
  if endsAt then
    push(changes, channel, lineOf(tail))
    push(later, format('%d', endsAt), channel)
  else
    forget(channel, tail)
  end
end
if #changes > 0 then call('HSET', index, unpack(changes)) end
if #later > 0 then call('ZADD', expiry, unpack(later)) end
remove()
local isExpiring = not isAdopted or budget == 0 or #due == ${EXPIRED_CHANNELS}
-- What has expired goes before what is kept.
local hasMore = isExpiring or evict()
saveShares()
call('HSET', state, 'group', ${GROUP_BYTES}, 'memory', math.max(memory, 0))
if not ARGV[rest] then call('HSET', state, 'beat', now) end
if inEffect ~= indexed then return {live, head, ${SWEPT.outdated}} end
return {live, head, not hasMore and ${SWEPT.done} or tallied and not wasTallied and ${SWEPT.retallied} or ${SWEPT.more}}
`)

/**
 * One step of assigning all channels to the rules in effect. The index names a rule by its position, and `:expiry` has times from its age,
 * so both are outdated by any change. `indexed` has the rules for which they are right.
 *
 * ARGV: 1 the caller's rules, 2 the last number of the previous step or -1, then each channel of that step and its rule.
 *
 * @returns The channels of the next step, each with its last number; none at the end, or if other rules are in effect.
 */
export const REINDEX = scriptOf(`${ALWAYS}${TAILS}
if redis.call('HGET', state, 'rules') ~= ARGV[1] then return {} end
for at = 3, #ARGV, 2 do
  local line = redis.call('HGET', index, ARGV[at])
  local tail = line and tailOf(line)
  if tail and tail.rule ~= tonumber(ARGV[at + 1]) then
    tail.rule = tonumber(ARGV[at + 1])
    redis.call('HSET', index, ARGV[at], lineOf(tail))
    -- The shares are kept by rule, so they are tallied again.
    redis.call('HDEL', state, 'stamp')
  end
  -- An orphan stays one, so that no kept message is evicted before it has gone.
  if tail then redis.call('ZADD', expiry, tail.length > 0 and 'CH' or 'XX', 0, ARGV[at]) end
end
local found = redis.call('ZRANGE', order, '(' .. ARGV[2], '+inf', 'BYSCORE', 'LIMIT', 0, ${EXPIRED_CHANNELS}, 'WITHSCORES')
-- Channels that are written meanwhile come up again, so the pass ends with the first step that is not full.
if #found > 0 and (#ARGV == 2 or #ARGV == 2 + 2 * ${EXPIRED_CHANNELS}) then return found end
redis.call('HSET', state, 'indexed', ARGV[1])
return {}
`)

/**
 * Publishes a recorder's mark, and reads the state at that point of the stream. ARGV: the message.
 *
 * @returns Epoch, head, the epoch even if it is broken, the number of recorders that hear the mark.
 */
export const JOIN = scriptOf(`${ALWAYS}
return {live, head, epoch, redis.call('SPUBLISH', state .. ':marks', ARGV[1])}
`)

/**
 * Begins a new epoch, unless epoch or head have changed. Numbers continue, so that the kept messages stay in order.
 *
 * ARGV: 1 expected epoch, 2 expected head, 3 digest of the globs, 4 announcement to the other recorders.
 *
 * @returns The new epoch or 0, head.
 */
export const BEGIN = scriptOf(`${ALWAYS}
if epoch ~= tonumber(ARGV[1]) or head ~= tonumber(ARGV[2]) or (stored[6] and stored[6] ~= ARGV[3]) then return {0, head} end
epoch = math.max(now, epoch + 1)
head = math.max(head, tonumber(redis.call('ZRANGE', order, -1, -1, 'WITHSCORES')[2]) or 0)
redis.call('SPUBLISH', state .. ':marks', ARGV[4])
redis.call('SPUBLISH', state .. ':wake', '')
redis.call('HSET', state, 'format', '${FORMAT}', 'epoch', epoch, 'head', head, 'broken', 0, 'globs', ARGV[3], 'beat', now)
return {epoch, head}
`)

/**
 * Reads pages of channels. ARGV, eleven for each page: the channel; the index, count and age in ms of its rule; epoch and number of the start
 * and of the end; count; 1 to take the newest; the highest floor at which messages are wanted. See `PageQuery`.
 *
 * @returns Epoch, head, time, then for as many pages as fit: floor, the number before the page, 1 if the page is the last, messages, the
 *   epoch before the page, the number after it. See `Page`.
 */
export const READ = scriptOf(`${ALWAYS}${TAILS}${SEARCH}${FLOORS}
local reply, messages, bytes = {live, head, now}, ${READ_MESSAGES}, ${READ_BYTES}
local function compare(header, itsEpoch, number)
  if itsEpoch and itsEpoch ~= header.epoch then return header.epoch - itsEpoch end
  return header.number - number
end
local function page(tail, kept, ageMs, startEpoch, startNumber, endEpoch, endNumber, count, isReversed, maxFloor)
  local length = tail.length
  local first = search(math.max(0, length - kept), length, function(header) return header.atMs + ageMs > now end)
  local floor = math.max(tail.floor, first > 0 and headerAt(first - 1).number or 0)
  local high = search(first, length, function(header) return compare(header, endEpoch, endNumber) > 0 end)
  local low = high
  if count > 0 and floor <= maxFloor then
    low = search(first, high, function(header) return compare(header, startEpoch, startNumber) >= 0 end)
  end
  count = math.max(0, math.min(count, messages, math.ceil(bytes * length / (tail.bytes + 1))))
  local isLast = high - low <= count
  if not isLast and isReversed == 1 then low = high - count elseif not isLast then high = low + count end
  local entries = low < high and redis.call('LRANGE', key, low, high - 1) or {}
  for _, entry in ipairs(entries) do bytes = bytes - #entry end
  messages = messages - #entries
  local older = low > first and headerAt(low - 1) or {epoch = 0, number = 0}
  return {floor, older.number, isLast and 1 or 0, entries, older.epoch, high < length and headerAt(high).number or 0}
end
for at = 1, #ARGV, 11 do
  if messages <= 0 or bytes <= 0 then break end
  key, headers = lists .. ARGV[at], {}
  local line = redis.call('HGET', index, ARGV[at])
  local tail, floor = line and tailOf(line), setFloor(ARGV[at], ARGV[at + 1])
  if redis.call('LLEN', key) ~= (tail and tail.length or 0) then
    reply[#reply + 1] = {tail and tail.last or head, 0, 1, {}}
  elseif not tail then
    reply[#reply + 1] = {floor, 0, 1, {}}
  else
    local numbers = {}
    for offset = 1, 9 do numbers[offset] = tonumber(ARGV[at + 1 + offset]) end
    reply[#reply + 1] = page(tail, unpack(numbers, 1, 9))
  end
end
return reply
`)

/** Erases a channel's messages. ARGV: as {@link LIMITS}, then the channel; or none, to do nothing. @returns How many there were. */
export const TRIM = scriptOf(`${ALWAYS}
if #ARGV == 0 then return 0 end${TAILS}${LIMITS}
local channel, length = ARGV[rest], 0
local line = redis.call('HGET', index, channel)
if line then
  local tail = tailOf(line)
  local size = tail.size
  length = tail.length
  -- The last number may be that of a deleted message, which no follower misses.
  local floor = redis.call('LLEN', lists .. channel) == length and
    math.max(tail.floor, tonumber(string.match(redis.call('LINDEX', lists .. channel, -1) or '0 0', '^%d+ (%d+)')))
  clear(channel, tail)
  tail.floor = floor or tail.floor
  tally(channel, tail, tail.size - size)
  saveShares()
  redis.call('HSET', index, channel, lineOf(tail))
  redis.call('HSET', state, 'memory', math.max(memory, 0))
end
redis.call('SPUBLISH', companions .. channel, '')
return length
`)

/**
 * Renews a gateway's membership, and replaces the rules in effect once all members have the same other ones. See {@link AGREEMENT}.
 *
 * ARGV: 1 id, 2 lease in ms, 3 record, 4 rules, 5 digest of the globs, 6 ms since the gateway started; then from its last check-in: 7 the rules
 * in effect, 8 the digest of their globs, 9 their rank or nothing, and the dissent.
 *
 * @returns Epoch, head, rules, memory, channels, evictions, ms since a recorder was alive, the records of all members, rank, and the dissent:
 *   key and vote of each entry with other rules than this gateway's. Last, at a gateway's first check-in, the number of connected recorders.
 */
export const CHECK_IN = scriptOf(`${ALWAYS}${PERMISSIONS}${AGREEMENT}
if not stored[1] then redis.call('HSET', state, 'format', '${FORMAT}') end
local more = redis.call('HMGET', state, 'evictions', 'beat')
return {live, head, rules, memory, redis.call('HLEN', index), tonumber(more[1]) or 0, now - (tonumber(more[2]) or 0), records, rank, dissent,
  ARGV[9] == '' and ${CONNECTED} or nil}
`)

/**
 * Ends a gateway's membership, so that another takes over its recording at once. ARGV: its id.
 *
 * @returns The number of connected recorders, and the records of the remaining members.
 */
export const CHECK_OUT = scriptOf(`${ALWAYS}
local members, records = state .. ':members', {}
if redis.call('HDEL', members, ARGV[1], ARGV[1] .. ':vote') > 0 then redis.call('SPUBLISH', state .. ':wake', '') end
local all = redis.call('HGETALL', members)
for at = 2, #all, 2 do
  local endsAt, record = string.match(all[at], '^(%d+) %x+ (.*)$')
  if endsAt and tonumber(endsAt) > now then records[#records + 1] = record end
end
return {${CONNECTED}, records}
`)

/** Does nothing. Its reply follows all messages that were published before it. */
export const BARRIER = scriptOf(`#!lua flags=no-writes
return 1
`)
