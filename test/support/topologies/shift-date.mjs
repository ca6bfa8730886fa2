// Preloaded with `--import`: shifts `Date.now()` and `new Date()` by CLOCK_SKEW_MS.
const skewMs = Number(process.env.CLOCK_SKEW_MS)
if (!Number.isFinite(skewMs)) throw new Error('CLOCK_SKEW_MS must be a number of milliseconds')

const realNow = Date.now
Date.now = () => realNow() + skewMs
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) =>
    Reflect.construct(target, args.length === 0 ? [target.now()] : args, newTarget),
})
