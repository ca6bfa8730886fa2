const BUCKETS = 1_024

/** Bounds on each group of a bucket. An entry takes about 21 bytes. */
const MIN_GROUP_BYTES = 72
const MAX_GROUP_BYTES = 368

/** Lua: the size of a group at which the floors of all rules take a quarter of the limit. Needs `maxMemory` and `ruleCount`. */
export const GROUP_BYTES = `math.max(${MIN_GROUP_BYTES}, math.min(${MAX_GROUP_BYTES}, math.floor(maxMemory / ruleCount / ${4 * 2 * BUCKETS})))`

/**
 * The Lua counterpart of `Floors`. A field for each channel would take four times the memory, so the hash `:floors` has buckets:
 *
 * | field             | value                                                                                        |
 * | ----------------- | -------------------------------------------------------------------------------------------- |
 * | `<rule>`          | the base of the rule's missing buckets                                                       |
 * | `<rule> <bucket>` | `<base>,<unread channels>,<read channels>`; each channel is ` <digest>=<floor>`, oldest first |
 *
 * The state's `floor:<rule>` covers every removed channel, and is the first base of the rule. Data stored by earlier releases may have
 * evictions that the buckets lack, so they count only while the field `floored` has the current epoch and number of evictions.
 */
export const FLOORS = `
local floors, groupBytes = state .. ':floors'
local function stampFloors(evictions) call('HSET', state, 'floored', format('%d %d', live, evictions)) end
local function openFloors()
  local evictions, floored, bytes = unpack(call('HMGET', state, 'evictions', 'floored', 'group'))
  groupBytes = tonumber(bytes) or ${MAX_GROUP_BYTES}
  if floored == format('%d %d', live, evictions or 0) then return end
  call('UNLINK', floors)
  stampFloors(evictions or 0)
end
local function countEvictions(count)
  if not groupBytes then openFloors() end
  stampFloors(call('HINCRBY', state, 'evictions', count))
end
local function baseOf(rule)
  local base = call('HGET', floors, rule)
  if base then return base end
  base = call('HGET', state, 'floor:' .. rule) or '0'
  call('HSET', floors, rule, base)
  return base
end
-- The floor of a channel that is not in the index. The other results are for setFloor.
local function floorOf(channel, rule)
  if not groupBytes then openFloors() end
  local digest = redis.sha1hex(channel)
  local name, label = format('%d %d', rule, tonumber(digest:sub(1, 3), 16) % ${BUCKETS}), ' ' .. digest:sub(4, 15) .. '='
  local bucket = call('HGET', floors, name) or baseOf(rule) .. ',,'
  local at = find(bucket, label, 1, true)
  local floor = match(bucket, '%d+', at and at + #label or 1)
  return floor + 0, name, label, bucket, at, at and at + #label + #floor
end
-- Takes the floor of a channel that is removed. Without a floor, it notes a read. Returns the previous floor.
local function setFloor(channel, rule, floor)
  local previous, name, label, bucket, at, stop = floorOf(channel, rule)
  local rest = at and bucket:sub(1, at - 1) .. bucket:sub(stop) or bucket
  local first = find(rest, ',', 1, true)
  local second = find(rest, ',', first + 1, true)
  local base, groups = rest:sub(1, first - 1) + 0, {rest:sub(first + 1, second - 1), rest:sub(second + 1)}
  local own = (not floor or at and at > second) and 2 or 1
  local group = groups[own] .. label .. format('%d', floor or previous)
  while #group > groupBytes do
    local _, last, oldest = find(group, '=(%d+)')
    base, group = math.max(base, oldest + 0), group:sub(last + 1)
  end
  groups[own] = group
  local changed = format('%d,', base) .. groups[1] .. ',' .. groups[2]
  if changed ~= bucket then call('HSET', floors, name, changed) end
  return previous
end
`
