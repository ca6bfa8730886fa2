import * as fc from 'fast-check'

// One seed for every fast-check property, so that a commit always gives the same result.
const asked = process.env['RESPCAST_PROPERTY_SEED'] ?? '1'
if (asked !== 'random') {
  if (!/^-?\d+$/.test(asked)) {
    throw new TypeError(`RESPCAST_PROPERTY_SEED is "${asked}", expected an integer or "random"`)
  }
  fc.configureGlobal({ seed: Number(asked) })
}
