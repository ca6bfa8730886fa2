// SHA-256 (FIPS 180-4) of short inputs. Web Crypto is asynchronous, and pages without HTTPS lack it.

const PRIMES: number[] = []
for (let number = 2; PRIMES.length < 64; number++)
  if (PRIMES.every((prime) => number % prime)) PRIMES.push(number)

const fractionOf = (root: number): number => ((root % 1) * 2 ** 32) | 0
const INITIAL = PRIMES.slice(0, 8).map((prime) => fractionOf(Math.sqrt(prime)))
const ROUNDS = PRIMES.map((prime) => fractionOf(Math.cbrt(prime)))

const rotated = (word: number, bits: number): number => (word >>> bits) | (word << (32 - bits))

/** The digest in hex. @param text A byte string of at most 55 bytes, which fit into one block. */
export function shortSha256(text: string): string {
  const words = new Int32Array(64)
  const wordAt = (at: number): number => words[at] as number
  for (let at = 0; at <= text.length; at++) {
    const byte = at < text.length ? text.charCodeAt(at) : 0x80
    words[at >> 2] = wordAt(at >> 2) | (byte << (24 - 8 * (at % 4)))
  }
  words[15] = text.length * 8
  let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = INITIAL
  ROUNDS.forEach((constant, at) => {
    if (at >= 16) {
      const early = wordAt(at - 15)
      const late = wordAt(at - 2)
      const small0 = rotated(early, 7) ^ rotated(early, 18) ^ (early >>> 3)
      const small1 = rotated(late, 17) ^ rotated(late, 19) ^ (late >>> 10)
      words[at] = wordAt(at - 16) + small0 + wordAt(at - 7) + small1
    }
    const large0 = rotated(a, 2) ^ rotated(a, 13) ^ rotated(a, 22)
    const large1 = rotated(e, 6) ^ rotated(e, 11) ^ rotated(e, 25)
    const first = h + large1 + ((e & f) ^ (~e & g)) + constant + wordAt(at)
    const second = large0 + ((a & b) ^ (a & c) ^ (b & c))
    h = g
    g = f
    f = e
    e = (d + first) | 0
    d = c
    c = b
    b = a
    a = (first + second) | 0
  })
  return [a, b, c, d, e, f, g, h]
    .map((word, at) => ((word + (INITIAL[at] as number)) >>> 0).toString(16).padStart(8, '0'))
    .join('')
}
