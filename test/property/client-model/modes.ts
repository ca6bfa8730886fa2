/**
 * Every combination of the flags in `web/client/mode.ts`, and both kinds of `token`.
 *
 * `source` is where the token comes from. Only `route` gets the page's channels: the others grant all that the user may have.
 */
export const MODES = {
  'a fixed token': { source: 'fixed' },
  'a fixed token, appDefaults': { source: 'fixed', appDefaults: true },
  'a function': { source: 'function' },
  'a function, appDefaults': { source: 'function', appDefaults: true },
  authorize: { source: 'route' },
  'authorize, appDefaults': { source: 'route', appDefaults: true },
  'a provider with a function': { source: 'function', isProvider: true },
  'a provider with a function, appDefaults': {
    source: 'function',
    appDefaults: true,
    isProvider: true,
  },
  'a provider with a cookie': { source: 'cookie', isProvider: true },
  'a provider with a cookie, appDefaults': {
    source: 'cookie',
    appDefaults: true,
    isProvider: true,
  },
  'a provider with authorize': { source: 'route', isProvider: true },
}
