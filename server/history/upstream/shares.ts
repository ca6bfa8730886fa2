import { EVENT_PREFIX } from '../../../shared/protocol/event-channels.ts'

/** Bounds on the work of one call. */
const TALLIED_CHANNELS = 500
const CANDIDATES = 32

/**
 * The Lua counterpart of `Shares`. An *account* is a rule, or a prefix within it: `<rule> <length of the prefix> <prefix>`. Its data is
 * derived from `:index` and `:order`:
 *
 * | key       | type       | content                                                                      |
 * | --------- | ---------- | ---------------------------------------------------------------------------- |
 * | `:shares` | hash       | account: its memory; `largest:<rule>`: an account                            |
 * | `:ranks`  | sorted set | `<account><last number, 16 digits><channel>`, in lexical order               |
 *
 * The accounts hold exactly the channels whose last number is at most `tallied`, a field of the state. `stamp` is the head, memory and globs
 * for which that is true, so a failed script, or stored data with outdated accounts, starts the tally over. There are no accounts while the
 * history is far below its limit, which spares most deployments their cost.
 *
 * Needs `tailOf`, `limit`, `push`, `ruleCount` and `maxMemory`.
 */
export const SHARES = `
local shares, ranks = state .. ':shares', state .. ':ranks'
local function stampOf() return string.format('%d %d ', head, math.max(memory, 0)) .. (stored[6] or '') end
local isTallying = live == tonumber(ARGV[1])
local tallied = isTallying and stored[7] and stored[8] == stampOf() and tonumber(stored[7])
-- Both keys have an entry with an empty name, which shows that the upstream has not evicted them.
if tallied and not (redis.call('HGET', shares, '') and redis.call('ZRANGE', ranks, 0, 0)[1] == '') then tallied = false end
local fields, changed, unranked = {}, {}, {}
-- Lua formats numbers slowly, so the names of each rule are built once.
local rules = setmetatable({}, {__index = function(rules, rule)
  rules[rule] = {account = rule .. ' 0 ', start = rule .. ' ', largest = 'largest:' .. rule, headLength = limit(rule, 3)}
  return rules[rule]
end})

local function field(name)
  if fields[name] == nil then fields[name] = redis.call('HGET', shares, name) end
  return fields[name]
end
local function sizeOf(account) return account and (fields[account] or field(account) or 0) + 0 or 0 end
local function prefixOf(channel, headLength)
  local start = 0
  if find(channel, '${EVENT_PREFIX}', 1, true) == 1 then
    start = string.find(channel, ':', ${EVENT_PREFIX.length + 1}, true) or 0
  end
  local first = find(channel, ':', start + 1, true)
  local stop = first and find(channel, ':', (first > headLength and first or headLength) + 1, true)
  return stop and string.sub(channel, start + 1, stop)
end
-- Adds bytes to the accounts of a channel, and appends its ranks to a list if one is given.
local function tally(channel, tail, bytes, list)
  if not tallied or tail.last > tallied then return end
  local rule = rules[tail.rule < ruleCount and tail.rule or ruleCount - 1]
  local number = list and format('%016d', tail.last)
  fields[rule.account], changed[rule.account] = sizeOf(rule.account) + bytes, true
  if list then list[#list + 1] = rule.account .. number .. channel end
  local prefix = prefixOf(channel, rule.headLength)
  if not prefix then return end
  local account = rule.start .. string.format('%d ', #prefix) .. prefix
  fields[account], changed[account] = sizeOf(account) + bytes, true
  if list then list[#list + 1] = account .. number .. channel end
  if fields[account] > sizeOf(field(rule.largest)) then fields[rule.largest], changed[rule.largest] = account, true end
end
local function untally(channel, tail) tally(channel, tail, -tail.size, unranked) end
local function unrank()
  if #unranked > 0 then redis.call('ZREM', ranks, unpack(unranked)) end
  unranked = {}
end

-- Adds channels to the accounts. They must be all that were written after the tallied ones, up to the newest of them.
local function rank(channels, tails)
  local ranked, scored = {}, {}
  for at, tail in ipairs(tails) do
    if tail then
      if tail.last > tallied then tallied = tail.last end
      tally(channels[at], tail, tail.size, ranked)
    end
  end
  for at = 1, #ranked do push(scored, '0', ranked[at]) end
  if #scored > 0 then call('ZADD', ranks, unpack(scored)) end
end

-- Tallies the channels that were written since. Returns true if more are left.
local function catchUp()
  if not isTallying or memory <= maxMemory / (tallied and 4 or 2) then
    tallied = false
    return false
  end
  if not tallied then
    redis.call('UNLINK', shares, ranks)
    redis.call('HSET', shares, '', '')
    redis.call('ZADD', ranks, 0, '')
    tallied = 0
  end
  unrank()
  if tallied == head then return false end
  local channels = redis.call('ZRANGE', order, string.format('(%d', tallied), '+inf', 'BYSCORE', 'LIMIT', 0, ${TALLIED_CHANNELS})
  if #channels == 0 then return false end
  local tails, from = call('HMGET', index, unpack(channels)), tallied
  for at, line in ipairs(tails) do tails[at] = line and tailOf(line) end
  rank(channels, tails)
  return #channels == ${TALLIED_CHANNELS} and tallied > from
end

-- The next channel to evict, and its line of the index. Each rank is returned once, until candidates is emptied.
local candidates = {}
local function nextToEvict()
  local rule = rules[0]
  for other = 1, ruleCount - 1 do
    if sizeOf(rules[other].account) > sizeOf(rule.account) then rule = rules[other] end
  end
  local isDominated = 2 * sizeOf(field(rule.largest)) > sizeOf(rule.account)
  local account = isDominated and field(rule.largest) or rule.account
  local queue = candidates[account] or {at = 0, from = '[' .. account .. '0', channels = {}}
  candidates[account] = queue
  if queue.at == #queue.channels then
    local found = redis.call('ZRANGE', ranks, queue.from, '(' .. account .. ':', 'BYLEX', 'LIMIT', 0, ${CANDIDATES})
    if #found == 0 then return nil end
    queue.at, queue.from, queue.channels = 0, '(' .. found[#found], found
    for at, rank in ipairs(found) do found[at] = string.sub(rank, #account + 17) end
    queue.lines = redis.call('HMGET', index, unpack(found))
  end
  queue.at = queue.at + 1
  return queue.channels[queue.at], queue.lines[queue.at]
end

local function saveShares()
  if not tallied then
    if not stored[7] then return end
    redis.call('UNLINK', shares, ranks)
    return redis.call('HDEL', state, 'tallied', 'stamp')
  end
  unrank()
  local set, gone = {}, {}
  for name in pairs(changed) do
    if fields[name] == 0 then
      gone[#gone + 1] = name
    else
      set[#set + 1] = name
      set[#set + 1] = fields[name]
    end
  end
  if #gone > 0 then redis.call('HDEL', shares, unpack(gone)) end
  if #set > 0 then redis.call('HSET', shares, unpack(set)) end
  redis.call('HSET', state, 'tallied', tallied, 'stamp', stampOf())
end
`
