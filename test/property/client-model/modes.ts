/**
 * The modes of `web/client/mode.ts`, with each kind of login, and with and without a provider.
 *
 * `source` is where the token comes from. Only `route` gets the page's channels: the others grant all that the user may have.
 */
export const MODES = {
  'a fixed token': { source: 'fixed' },
  'a fixed token, appDefaults': { source: 'fixed', appDefaults: true },
  'a function': { source: 'function' },
  'a function, appDefaults': { source: 'function', appDefaults: true },
  authorize: { source: 'route' },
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
