import { scriptOf, type Script } from '../upstream/script.ts'

/** The layout of the keys that these scripts read and write. */
export const FORMAT = '2'

/**
 * The log only spares a gateway that has missed entries from reading the whole state. So it keeps about as many entries as the state has
 * registers, within these bounds, and only for this long.
 */
const MIN_LOG_ENTRIES = 1_000
const MAX_LOG_ENTRIES = 100_000
const LOG_MS = 300_000

/** An idle log of up to this many entries is left alone, because a gateway finds its position by the last one. */
const IDLE_LOG_ENTRIES = 20

/** A lost commit is looked for among so many of the newest entries. */
const RETRY_ENTRIES = 10_000

/** Numbers above are those that gateways choose themselves until they have one. */
const HIGHEST_NUMBER = 2_047

/** Records of gateways whose lease lapsed so long ago are removed, in ms. */
const FORGOTTEN_MS = 3_600_000

/** How long a tombstone is kept for gateways that missed its message, in ms. */
const TOMBSTONE_MS = 300_000

/**
 * Scripts write although `maxmemory` is reached: a revocation that is refused for want of memory, and a lease that is not renewed, are
 * worse than some kilobytes more.
 */
const HEAD = '#!lua flags=allow-oom\n'

/**
 * KEYS and the first arguments of all scripts, and what they begin with. An unknown layout is left alone. Without an epoch, a namespace that
 * does not exist is not created, and the reply is `missing`.
 */
const OPENING = `
local log, state, nodes = KEYS[1], KEYS[2], KEYS[3]
local format = redis.call('HGET', state, 'format')
if format and format ~= ARGV[1] then
  return {'format', format}
end
if not format then
  if ARGV[2] == '' then return {'missing'} end
  redis.call('HSET', state, 'format', ARGV[1], 'epoch', ARGV[2])
end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function text(number)
  return string.format('%.0f', number)
end
local function isOld(id)
  return (tonumber(string.match(id or '', '^(%d+)%-%d+$') or '') or now) < now - ${LOG_MS}
end
local function node(line)
  local number, ends, record = string.match(line, '^(%d+) (%d+) (.*)$')
  if number then
    return tonumber(number), tonumber(ends), record
  end
end
`

/**
 * Reads the tombstones that have not expired. They are pairs of an expiry time and a text in the state's field `stopped`.
 */
const TOMBSTONES = `
local tombstones, kept, lastStop = {}, {}, 0
local stopped = redis.call('HGET', state, 'stopped') or ''
for ends, tombstone in string.gmatch(stopped, '%f[%d](%d+) (%S+)') do
  if tonumber(ends) > now then
    tombstones[#tombstones + 1] = tombstone
    kept[#kept + 1] = ends .. ' ' .. tombstone
    lastStop = math.max(lastStop, ends - ${TOMBSTONE_MS})
  end
end
`

/**
 * Writes an entry: the log, the registers that it changes, the message to all gateways. It first asks whether it may: what a script
 * that fails halfway has written stays.
 *
 * ARGV: 1 format, 2 epoch for a new namespace, 3 mode, 4 command to publish with, 5 channel, 6 uuid, 7 mac, 8 body, 9 `retry` or empty,
 * 10 `verify` or empty, then for each register its key, version, uuid, content, what is known of the line that
 * is stored (empty, or `+` if it is valid or `-` if it is not and stands for none, and its SHA-1), and the version that an edit replaces.
 *
 * @returns `committed`, id or empty, gateways (id, number, ms left, record, …); or `stale`, keys and lines that the caller has to verify
 *   first; or `conflict`, keys; or `format`, the other format.
 */
export const COMMIT = script(`${OPENING}
local mode, publish, channel, uuid, mac, body = ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7], ARGV[8]
local isRetry, verifies = ARGV[9] ~= '', ARGV[10] ~= ''

local function committed(id)
  local seen = {}
  local all = redis.call('HGETALL', nodes)
  for at = 1, #all, 2 do
    local number, ends, record = node(all[at + 1])
    if number then
      seen[#seen + 1] = all[at]
      seen[#seen + 1] = text(number)
      seen[#seen + 1] = text(ends - now)
      seen[#seen + 1] = record
    end
  end
  return {'committed', id, seen}
end

if isRetry then
  local to, looked = '+', 0
  repeat
    local rows = redis.call('XREVRANGE', log, to, '-', 'COUNT', 100)
    for _, row in ipairs(rows) do
      if row[2][1] == 'uuid' and row[2][2] == uuid then
        return committed(row[1])
      end
      to = '(' .. row[1]
    end
    looked = looked + #rows
  until #rows < 100 or looked >= ${RETRY_ENTRIES}
end

local writes, stale, conflicts, count, same, sameId = {}, {}, {}, 0, 0, ''
for at = 11, #ARGV, 6 do
  local key, version, own, known = ARGV[at], tonumber(ARGV[at + 1]), ARGV[at + 2], ARGV[at + 4]
  local replaces = tonumber(ARGV[at + 5])
  local line = redis.call('HGET', state, key)
  local storedVersion, storedUuid, storedId
  local isVerified, isVoid = not verifies, false
  if line and known ~= '' and redis.sha1hex(line) == string.sub(known, 2) then
    isVerified = true
    isVoid = string.sub(known, 1, 1) == '-'
  end
  if line and not isVoid then
    storedVersion, storedUuid, storedId = string.match(line, '^(%d+) (%x+) (%S+) ')
    storedVersion = tonumber(storedVersion)
    isVoid = not storedVersion
  end
  local isWritten
  if not storedVersion then
    isWritten = mode == 'merge' or replaces == 0 or isVoid
  elseif mode == 'merge' then
    isWritten = storedVersion < version or storedVersion == version and storedUuid < own
  else
    isWritten = storedVersion == replaces
  end
  count = count + 1
  if storedVersion == version and storedUuid == own then
    same, sameId = same + 1, storedId
  end
  if isWritten then
    writes[#writes + 1] = at
  elseif storedVersion and not isVerified then
    stale[#stale + 1] = key
    stale[#stale + 1] = line
  else
    conflicts[#conflicts + 1] = key
  end
end

if mode == 'edit' and count > 0 and same == count then
  return committed(sameId)
end
if #stale > 0 then
  return {'stale', stale}
end
if mode == 'edit' and #conflicts > 0 then
  return {'conflict', conflicts}
end
if mode == 'merge' and #writes == 0 then
  return committed('')
end

for _, call in ipairs({{'XADD', log, '*', 'a', 'b'}, {'HSET', state, 'a', 'b'}, {'HGETALL', nodes}, {publish, channel, ''}}) do
  if not redis.acl_check_cmd(unpack(call)) then
    return redis.error_reply("NOPERM User has no permissions to run the '" .. string.lower(call[1]) .. "' command, or for what it names")
  end
end

local previous = redis.call('HGET', state, 'last') or '-'
local trim = {'MAXLEN', '~', math.min(math.max(redis.call('HLEN', state), ${MIN_LOG_ENTRIES}), ${MAX_LOG_ENTRIES})}
local oldest = redis.call('XRANGE', log, '-', '+', 'COUNT', 1)[1]
if oldest and isOld(oldest[1]) then
  trim = {'MINID', '=', isOld(previous) and previous or text(now - ${LOG_MS})}
end
local id = redis.call('XADD', log, trim[1], trim[2], trim[3], '*', 'uuid', uuid, 'previous', previous, 'mac', mac, 'body', body)
for _, at in ipairs(writes) do
  redis.call('HSET', state, ARGV[at], ARGV[at + 1] .. ' ' .. ARGV[at + 2] .. ' ' .. id .. ' ' .. ARGV[at + 3])
end
redis.call('HSET', state, 'last', id, 'last-uuid', uuid)
redis.call(publish, channel, previous .. ' ' .. id .. ' ' .. mac .. ' ' .. body)
return committed(id)
`)

/**
 * Registers a gateway, or renews its lease.
 *
 * ARGV: 1 format, 2 epoch for a new namespace, 3 id, 4 the number that it has, 5 lease in ms, 6 record, then the ids of
 * records to remove if their lease has ended.
 *
 * @returns `beat`, number, time in ms, last id, epoch, gateways as {@link COMMIT} does, tombstones, the time of the newest; or `full`; or `format`, the other
 *   format.
 */
export const HEARTBEAT = script(`${OPENING}${TOMBSTONES}
local own, wanted, lease, record = ARGV[3], tonumber(ARGV[4]), tonumber(ARGV[5]), ARGV[6]
local taken, others, lapsed = {}, {}, nil
local predecessors = {}
for at = 7, #ARGV do predecessors[ARGV[at]] = true end
local all = redis.call('HGETALL', nodes)
for at = 1, #all, 2 do
  local id = all[at]
  local number, ends, text = node(all[at + 1])
  if id == own then
    wanted = number or wanted
  elseif not number or ends < now - ${FORGOTTEN_MS} or (predecessors[id] and ends <= now) then
    redis.call('HDEL', nodes, id)
  else
    taken[number] = id
    others[#others + 1] = {id, number, ends, text}
    if ends <= now and number <= ${HIGHEST_NUMBER} and (not lapsed or ends < lapsed[3]) then
      lapsed = others[#others]
    end
  end
end

local number = wanted
if number < 1 or number > ${HIGHEST_NUMBER} or taken[number] then
  number = 1
  while taken[number] do number = number + 1 end
end
local replaced
if number > ${HIGHEST_NUMBER} then
  if not lapsed then return {'full'} end
  replaced, number = lapsed[1], lapsed[2]
  redis.call('HDEL', nodes, replaced)
end
redis.call('HSET', nodes, own, text(number) .. ' ' .. text(now + lease) .. ' ' .. record)

local seen = {own, text(number), text(lease), record}
for _, other in ipairs(others) do
  if other[1] ~= replaced then
    seen[#seen + 1] = other[1]
    seen[#seen + 1] = text(other[2])
    seen[#seen + 1] = text(other[3] - now)
    seen[#seen + 1] = other[4]
  end
end
local facts = redis.call('HMGET', state, 'last', 'epoch', 'trimmed')
if #kept == 0 and stopped ~= '' then redis.call('HSET', state, 'stopped', '') end
if isOld(facts[1]) and facts[3] ~= facts[1] then
  -- The gateways' user may lack XTRIM and DEL. A failure must not cost the lease.
  if #redis.pcall('XRANGE', log, '-', '+', 'COUNT', ${IDLE_LOG_ENTRIES + 1}) > ${IDLE_LOG_ENTRIES} then
    redis.pcall('XADD', log, 'MAXLEN', 0, '*', 'uuid', '')
  end
  redis.call('HSET', state, 'trimmed', facts[1])
end
return {'beat', text(number), text(now), facts[1] or '', facts[2] or '', seen, tombstones, text(lastStop)}
`)

/**
 * Creates the namespace, unless one of some others exists. That is one step, so of two deployments that start together, one wins. A
 * namespace that the script may not read counts as existing.
 *
 * ARGV: 1 format, 2 epoch for a new namespace, 3 the connection's database, then the name, database and state key of each other namespace.
 *
 * @returns `exists`; or `beside`, the name of the other; or `missing`; or `format`, the other format.
 */
export const CREATE = script(`
if not redis.call('HGET', KEYS[2], 'format') then
  for at = 4, #ARGV, 3 do
    local isElsewhere = ARGV[at + 1] ~= ARGV[3]
    if isElsewhere and redis.pcall('SELECT', ARGV[at + 1]).err or redis.pcall('HGET', ARGV[at + 2], 'format') then
      return {'beside', ARGV[at]}
    end
    if isElsewhere then redis.call('SELECT', ARGV[3]) end
  end
end
${OPENING}
return {'exists'}
`)

/**
 * Replaces the record of a gateway with its tombstone. It never creates the namespace.
 *
 * ARGV: 1 format, 2 unused, 3 id, 4 tombstone.
 */
export const LEAVE = script(`
if not redis.call('HGET', KEYS[2], 'format') then return {'missing'} end
${OPENING}${TOMBSTONES}
kept[#kept + 1] = text(now + ${TOMBSTONE_MS}) .. ' ' .. ARGV[4]
redis.call('HDEL', nodes, ARGV[3])
redis.call('HSET', state, 'stopped', table.concat(kept, ' '))
return {'left'}
`)

function script(body: string): Script {
  return scriptOf(HEAD + body)
}
