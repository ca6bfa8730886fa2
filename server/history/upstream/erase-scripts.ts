import { scriptOf } from '../../fleet/upstream/script.ts'
import { DELETION } from './codec.ts'
import { ALWAYS, LIMITS, SEARCH, TAILS } from './scripts.ts'

/** Lua's `unpack` takes only a few thousand values. */
const PUSHED_MESSAGES = 1_000

/** The digits of the epoch that a cursor ends in. */
const EPOCH_DIGITS = 6

/**
 * `serving(leased)` returns the records of the gateways that may serve from their caches, by id. One whose membership has expired may
 * only be lagging, so its vote counts while it has a lease of the control plane. `leased` has the ids of those, separated by spaces.
 */
const SERVING = `
local function serving(leased)
  local all, records, hasLease = redis.call('HGETALL', state .. ':members'), {}, {}
  for id in string.gmatch(leased, '%S+') do hasLease[id] = true end
  for at = 1, #all, 2 do
    local id = string.gsub(all[at], ':vote$', '')
    local endsAt, seenAt, record = string.match(all[at + 1], '^(%d+) %x+ (%d*) ?(.*)$')
    if endsAt and (hasLease[id] or seenAt == '' and tonumber(endsAt) > now) then records[id] = record end
  end
  return records
end
`

/**
 * Sends a question to the inbox of each serving gateway. ARGV: see {@link SERVING}, then the question; or none, to do nothing.
 *
 * @returns Their records.
 */
export const ROLL_CALL = scriptOf(`${ALWAYS}${SERVING}
local asked = {}
if #ARGV == 0 then return asked end
for id, record in pairs(serving(ARGV[1])) do
  redis.call('SPUBLISH', state .. ':inbox:' .. id, ARGV[2])
  asked[#asked + 1] = record
end
return asked
`)

/**
 * Deletes messages. It leaves no tombstone and does not raise the floor, so the list reads as if they had never been there.
 *
 * ARGV: as {@link LIMITS}, the channel, then epoch and number of each message; or none, to do nothing.
 *
 * @returns How many were kept.
 */
export const DELETE = scriptOf(`${ALWAYS}
if #ARGV == 0 then return 0 end${TAILS}${LIMITS}${SEARCH}
local channel = ARGV[rest]
local line = redis.call('HGET', index, channel)
local tail = line and tailOf(line)
key, headers = lists .. channel, {}
if not tail or redis.call('LLEN', key) ~= tail.length then return 0 end
local length, size, isDeleted, numbers, count = tail.length, tail.size, {}, {}, 0
for at = rest + 1, #ARGV, 2 do
  local itsEpoch, number = tonumber(ARGV[at]), tonumber(ARGV[at + 1])
  local found = search(0, length, function(header) return header.number >= number end)
  local header = found < length and not isDeleted[found] and headerAt(found)
  if header and header.number == number and (itsEpoch == header.epoch or itsEpoch == epoch) then
    local entry = redis.call('LINDEX', key, found)
    local _, stop, senderBytes = string.find(entry, '^%d+ %d+ %d+ (%d+) ')
    account(tail, -1, #entry - stop - senderBytes, tonumber(senderBytes))
    isDeleted[found], numbers[#numbers + 1] = true, ARGV[at + 1]
    if header.atMs + limit(tail.rule, 2) > now then count = count + 1 end
  end
end
if #numbers == 0 then return 0 end

local function may(command)
  local isKnown, isAllowed = pcall(redis.acl_check_cmd, command, key, '0', '')
  return isKnown and isAllowed
end
-- First, so that no cache keeps the messages if the script fails halfway.
redis.call('SPUBLISH', companions .. channel, '${DELETION}' .. table.concat(numbers, ' '))
if may('LSET') and may('LREM') then
  for at in pairs(isDeleted) do redis.call('LSET', key, at, '') end
  redis.call('LREM', key, -#numbers, '')
else
  -- History does not require those two commands, so the list is written anew.
  local kept = {}
  for at, entry in ipairs(redis.call('LRANGE', key, 0, -1)) do
    if not isDeleted[at - 1] then kept[#kept + 1] = entry end
  end
  redis.call('UNLINK', key)
  for at = 1, #kept, ${PUSHED_MESSAGES} do
    redis.call('RPUSH', key, unpack(kept, at, math.min(at + ${PUSHED_MESSAGES - 1}, #kept)))
  end
end
tally(channel, tail, tail.size - size)
saveShares()
redis.call('HSET', index, channel, lineOf(tail))
redis.call('HSET', state, 'memory', math.max(memory, 0))
return count
`)

/**
 * One step of XSCAN. A cursor of HSCAN means nothing after a restart or a failover, so the iteration starts over in a new epoch.
 *
 * ARGV: the cursor and the count; or none, to do nothing. @returns The next cursor, and the channels that have messages.
 */
export const SCAN = scriptOf(`${ALWAYS}${TAILS}
if #ARGV == 0 then return 0 end
local suffix = string.format('%0${EPOCH_DIGITS}d', epoch % 1e${EPOCH_DIGITS})
local cursor, found = unpack(redis.call('HSCAN', index, string.match(ARGV[1], '^([1-9]%d*)' .. suffix .. '$') or '0', 'COUNT', ARGV[2]))
local channels = {}
for at = 1, #found, 2 do
  if tailOf(found[at + 1]).length > 0 then channels[#channels + 1] = found[at] end
end
return {cursor == '0' and cursor or cursor .. suffix, channels}
`)
