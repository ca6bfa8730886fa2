/** Lua: `jsonField(name, bytes)`, which does what `jsonField` of delivery/event.ts does. Lua has neither a UTF-8 check nor base64. */
export const JSON_FIELD = String.raw`
local function isUtf8(bytes)
  local more = '[\128-\191]'
  local sequences = {'[\194-\223]', '\224[\160-\191]', '[\225-\236\238\239]' .. more, '\237[\128-\159]',
    '\240[\144-\191]' .. more, '[\241-\243]' .. more .. more, '\244[\128-\143]' .. more}
  for _, sequence in ipairs(sequences) do bytes = string.gsub(bytes, sequence .. more, '.') end
  return not string.find(bytes, '[\128-\255]')
end
local function base64Of(three)
  local a, b, c = string.byte(three, 1, 3)
  local bits, text = a * 65536 + (b or 0) * 256 + (c or 0), ''
  for at = 0, #three do
    local digit = math.floor(bits / 64 ^ (3 - at)) % 64 + 1
    text = text .. string.sub('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/', digit, digit)
  end
  return text .. string.rep('=', 3 - #three)
end
local function jsonField(name, bytes)
  if not isUtf8(bytes) then return '"b64' .. name .. '":"' .. string.gsub(bytes, '..?.?', base64Of) .. '"' end
  local function escaped(character) return string.format('\\u%04x', string.byte(character)) end
  return '"' .. name .. '":"' .. string.gsub(bytes, '[%z\1-\31"\\]', escaped) .. '"'
end
`
