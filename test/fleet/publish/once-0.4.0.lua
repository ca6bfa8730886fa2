#!lua flags=allow-oom
local ids = KEYS[1]
local user, field, digest, index, action, channel, payload, noteChannel, note = unpack(ARGV)
local window, most, mostOfUser, adjustment = tonumber(ARGV[10]), tonumber(ARGV[11]), tonumber(ARGV[12]), tonumber(ARGV[13])
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local format, total, head, tail, largest, known = unpack(redis.call('HMGET', ids, 'format', 'total', 'head', 'tail', 'largest', field))
if format and format ~= '1' then
  return redis.error_reply('ERR publish ids have format ' .. format .. ', and this gateway supports only format 1: upgrade it')
end
local ends, usedFor, answers = string.match(known or '', '^(%d+) (%S+)(.*)$')
local isKnown = ends and tonumber(ends) > now
if isKnown then
  if usedFor ~= digest then return {3} end
  local first = string.match(answers, ' ' .. index .. '=(%d+)')
  if first then return {2, tonumber(first)} end
end
if action == 'check' then return {0} end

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
  return {1, receivers}
end

total, head, tail, largest = tonumber(total) or 0, tonumber(head) or 0, tonumber(tail) or 0, largest or user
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

for _ = 1, 32 do
  local due, owner = peek()
  if not due or tonumber(due) > now then break end
  if not dropOldest(owner, now) then rotate(owner, now + window) end
end
local kept = tonumber(ARGV[14])
for _ = 1, math.min(sizeOf(user) - mostOfUser + 1, 32) do
  if not dropOldest(user, kept > 0 and now + window - kept or math.huge) then break end
end
for _ = 1, 32 do
  if total < most then break end
  local largestSize = sizeOf(largest)
  for _ = 1, 4 do
    local due, owner = peek()
    local size = due and rotate(owner, due) or 0
    if size > largestSize then largest, largestSize = owner, size end
  end
  dropOldest(largestSize > sizeOf(user) and largest or user, math.huge)
end

local first, stop = rangeOf(user)
ends = now + window
if not first then
  first, stop = 0, 0
  enqueue(user, ends)
end
if largest ~= user and stop - first >= sizeOf(largest) then largest = user end
redis.call('HSET', ids, field, ends .. ' ' .. digest .. answer, 's' .. user .. stop, ends .. ' ' .. field,
  'u' .. user, first .. ' ' .. (stop + 1), 'format', '1', 'total', total + 1, 'head', head, 'tail', tail, 'largest', largest)
return {1, receivers, evicted}
