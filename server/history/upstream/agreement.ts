/** The vote of a gateway that disappeared without checking out counts for this long, while another gateway is connected. */
export const VOTE_MS = 300_000

/** The same against a return to the rules that were last replaced, whose digest is the field `replaced`. */
const ROLLBACK_VOTE_MS = 10_000

/**
 * The part of CHECK_IN that renews a membership and decides which rules are in effect. An outage must not look like agreement, so `:members`
 * also holds *votes*, which outlast a lease: `<end> <digest> <time of the last check-in> <record>`. Each gateway keeps one under `<id>:vote`,
 * and an expired membership becomes one. A draining gateway has no say, because it may be killed before it checks out.
 *
 * The upstream can lose data, so each gateway brings back the rules and the dissent that it last saw. The rules with the higher *rank*
 * win. It is the time of their agreement, or the negated time for rules that were only the first to arrive, so that the oldest of those win.
 * The field `agreed` is `<rank> <digest>`.
 *
 * Leaves `rules`, `rank`, `records` and `dissent`.
 */
export const AGREEMENT = `
local members, id, leaseMs, own = state .. ':members', ARGV[1], tonumber(ARGV[2]), ARGV[4]
local digest, entries, isReturn = redis.sha1hex(own), {}, true
local function entryOf(line)
  local endsAt, theirs, seenAt, record = string.match(line, '^(%d+) (%x+) (%d*) ?(.*)$')
  return endsAt and {endsAt = tonumber(endsAt), digest = theirs, seenAt = tonumber(seenAt), record = record}
end
local function voteOf(entry)
  return string.format('%d %s %d ', now + ${VOTE_MS}, entry.digest, entry.seenAt or entry.endsAt - leaseMs) .. entry.record
end
local function put(key, line)
  redis.call('HSET', members, key, line)
  entries[key] = entryOf(line)
end
local function isDraining(record) return string.find(record, '"isDraining":true', 1, true) end
local function nameOf(record) return string.match(record, '"name":.-,"startedAtMs"') end

local all = redis.call('HGETALL', members)
for at = 1, #all, 2 do
  local entry = entryOf(all[at + 1])
  entries[all[at]] = entry
  if not entry then
    redis.call('HDEL', members, all[at])
  elseif not entry.seenAt and entry.endsAt > now then
    isReturn = false
  end
end
if not entries[id .. ':vote'] then
  for at = 10, #ARGV, 2 do
    if not entries[ARGV[at]] then put(ARGV[at], voteOf(entryOf(ARGV[at + 1]))) end
  end
end
put(id, string.format('%d ', now + leaseMs) .. digest .. ' ' .. ARGV[3])
put(id .. ':vote', voteOf(entries[id]))

local before, agreed, replaced = unpack(redis.call('HMGET', state, 'rules', 'agreed', 'replaced'))
local records, dissent = {}, {}
for key, entry in pairs(entries) do
  local isExpired = entry.endsAt <= now
  -- If no member was left, the time since was an outage.
  if entry.seenAt and isReturn or not entry.seenAt and isExpired then
    put(key, voteOf(entry))
    entry, isExpired = entries[key], false
  end
  local isPredecessor = entry.seenAt and entry.seenAt < now - ARGV[6] and nameOf(entry.record) == nameOf(ARGV[3])
  local isRolledBack = entry.seenAt and digest == replaced and entry.endsAt - ${VOTE_MS - ROLLBACK_VOTE_MS} <= now
  if isExpired or isPredecessor then
    redis.call('HDEL', members, key)
  else
    if not entry.seenAt then records[#records + 1] = entry.record end
    if entry.digest ~= digest and not isDraining(entry.record) and not isRolledBack then
      dissent[#dissent + 1] = key
      dissent[#dissent + 1] = voteOf(entry)
    end
  end
end

local rank = tonumber((string.match(agreed or '', '^(-?%d+) %x+$'))) or -now
local rules, globs, seenRank = before, nil, tonumber(ARGV[9])
if seenRank and (not before or rank < seenRank) then rules, globs, rank = ARGV[7], ARGV[8], seenRank end
if not rules then
  rules, globs = own, ARGV[5]
elseif rules ~= own and #dissent == 0 and not isDraining(ARGV[3]) then
  redis.call('HSET', state, 'replaced', redis.sha1hex(rules))
  rules, globs, rank = own, ARGV[5], math.max(now, rank + 1)
end
local agreement = string.format('%d ', rank) .. redis.sha1hex(rules)
if agreement ~= agreed then redis.call('HSET', state, 'agreed', agreement) end
if rules ~= before then
  if stored[6] ~= globs then live = 0 end
  redis.call('HSET', state, 'rules', rules, 'globs', globs, 'broken', live == 0 and 1 or 0)
  redis.call('SPUBLISH', state .. ':wake', '')
end
`
