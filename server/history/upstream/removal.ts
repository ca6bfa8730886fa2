/** Bounds the work of one call. */
const EVICTED_CHANNELS = 160
const TRIMMED_MESSAGES = 500

/** The least time between two searches for orphans, so that one that cannot be adopted does not block eviction. */
const ADOPTION_MS = 10_000

/**
 * Lua that removes whole channels, when they have expired or for memory.
 *
 * With `trim`, the last channel loses only as many of its oldest messages as the limit needs.
 *
 * Data stored by earlier releases has *orphans*: channels without messages that are in `:index` but not in `:expiry`. The field `adopting` is the last
 * number that a search for them has reached, and `adopted` the time at which the last search ended.
 *
 * Needs `TAILS`, `LIMITS` and `FLOORS`.
 */
export const REMOVAL = `
local forgotten, raised = {}, {}
-- Takes a channel out of the accounts, until remove deletes it.
local function forget(channel, tail)
  forgotten[#forgotten + 1] = channel
  if not tail then return end
  untally(channel, tail)
  memory = memory - tail.size
  -- The last number may be that of a deleted message, which no follower misses.
  local floor, name = tail.length > 0 and tail.last or tail.floor, format('floor:%d', tail.rule)
  setFloor(channel, tail.rule, floor)
  raised[name] = math.max(raised[name] or 0, floor)
end
local function remove()
  if #forgotten == 0 then return end
  for name, number in pairs(raised) do call('HSET', state, name, math.max(number, tonumber(call('HGET', state, name)) or 0)) end
  call('HDEL', index, unpack(forgotten))
  call('ZREM', order, unpack(forgotten))
  call('ZREM', expiry, unpack(forgotten))
  for at, channel in ipairs(forgotten) do forgotten[at] = lists .. channel end
  call('UNLINK', unpack(forgotten))
  forgotten, raised = {}, {}
end

local function hasOrphans()
  local last = call('HLEN', index) - 1
  if last < 0 or call('ZRANGE', expiry, last, last)[1] then return false end
  return math.abs(now - (call('HGET', state, 'adopted') or 0)) >= ${ADOPTION_MS}
end
-- Makes the orphans among the next channels due. Returns true if the search has ended.
local function adopt(count)
  if not hasOrphans() then return true end
  local found = call('ZRANGE', order, '(' .. (call('HGET', state, 'adopting') or -1), '+inf', 'BYSCORE', 'LIMIT', 0, count, 'WITHSCORES')
  local words = {}
  for at = 1, #found, 2 do push(words, '0', found[at]) end
  if #words > 0 then call('ZADD', expiry, 'NX', unpack(words)) end
  local isDone = #found < 2 * count or not hasOrphans()
  if isDone then call('HSET', state, 'adopting', -1, 'adopted', now) else call('HSET', state, 'adopting', found[#found]) end
  return isDone
end

-- Returns false if the whole channel has to go.
local function trim(channel, tail)
  local size = tail.size
  if not find(ARGV[2], 'trim') or tail.bytes <= memory - maxMemory then return false end
  for _ = 1, ${TRIMMED_MESSAGES} do
    if memory <= maxMemory or tail.length == 0 then break end
    shift(channel, tail, lists .. channel)
  end
  tally(channel, tail, tail.size - size)
  call('HSET', index, channel, lineOf(tail))
  return true
end

-- The rule of one channel that evict has removed, and the age of its newest message in ms.
local evictedRule, evictedIdleMs
local function sampleEviction(channel, tail)
  -- A key of the wrong type must not fail the eviction that removes it.
  local entry = redis.pcall('LINDEX', lists .. channel, '-1')
  local atMs = type(entry) == 'string' and match(entry, '^%d+ %d+ (%d+)')
  if atMs then evictedRule, evictedIdleMs = tail.rule, now - atMs end
end

-- By fair shares, or the least recently written if there are no accounts. Returns true if work is left.
local function evict()
  -- No kept message is evicted for an orphan, or unfairly because the accounts are incomplete. Both pass within a few calls.
  if memory > maxMemory and hasOrphans() then return false end
  local isBehind = catchUp()
  if isBehind or memory <= maxMemory then return isBehind end
  candidates = {}
  local isTaken, oldest, at, isTrimmed = {}, nil, 0, false
  for _ = 1, ${EVICTED_CHANNELS} do
    if memory <= maxMemory then break end
    local channel, line
    if tallied then channel, line = nextToEvict() end
    if not line then
      -- If the accounts disagree with the index, the next call tallies again.
      tallied, oldest, at = false, oldest or call('ZRANGE', order, 0, ${EVICTED_CHANNELS - 1}), at + 1
      if #oldest == 0 then memory = 0 end
      if not oldest[at] then break end
      channel, line = oldest[at], call('HGET', index, oldest[at])
    end
    if not isTaken[channel] then
      local tail = line and tailOf(line)
      isTrimmed = tail and trim(channel, tail)
      if isTrimmed then break end
      if tail and not evictedRule then sampleEviction(channel, tail) end
      forget(channel, tail)
    end
    isTaken[channel] = true
  end
  local count = #forgotten + (isTrimmed and 1 or 0)
  remove()
  countEvictions(count)
  return memory > maxMemory
end
`
