import { chromiumOptions } from '../../browser/chromium.ts'
import { findProgram } from '../../support/programs/programs.ts'

/** A browser and its WebDriver server. */
export interface Engine {
  readonly name: string
  /** The command of the server, without its port. */
  readonly driver: readonly string[]
  readonly needsDisplay?: true
  /** @param deadPort A closed port of 127.0.0.1. As the proxy for other hosts, it stops the services that have no switch. */
  capabilities(deadPort: number): object
}

/** Turns off background services. The HTTP cache, the back/forward cache and the WebSocket delays keep their defaults. */
const FIREFOX_PREFERENCES = {
  'app.normandy.enabled': false,
  'app.update.disabledForTesting': true,
  'browser.newtabpage.enabled': false,
  'browser.region.network.url': '',
  'browser.safebrowsing.downloads.enabled': false,
  'browser.safebrowsing.malware.enabled': false,
  'browser.safebrowsing.phishing.enabled': false,
  'browser.safebrowsing.provider.mozilla.updateURL': '',
  'browser.search.update': false,
  'browser.topsites.contile.enabled': false,
  'datareporting.healthreport.uploadEnabled': false,
  'datareporting.policy.dataSubmissionEnabled': false,
  'datareporting.usage.uploadEnabled': false,
  'dom.push.connection.enabled': false,
  'extensions.getAddons.cache.enabled': false,
  'extensions.systemAddon.update.enabled': false,
  'extensions.update.enabled': false,
  'media.gmp-manager.updateEnabled': false,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'network.dns.forceResolve': '127.0.0.1',
  'network.dns.native_https_query': false,
  'network.proxy.allow_bypass': false,
  'network.proxy.failover_direct': false,
  'network.trr.mode': 5,
  'services.settings.server': 'data:,#remote-settings-dummy/v1',
}

function proxyAt(port: number): object {
  const address = `127.0.0.1:${port}`
  return { proxyType: 'manual', httpProxy: address, sslProxy: address, noProxy: ['127.0.0.1'] }
}

/** Chromium, with the flags of the browser tier. */
export const CHROMIUM: Engine = {
  name: 'Chromium',
  driver: ['chromedriver'],
  capabilities(deadPort) {
    const { executablePath, args = [] } = chromiumOptions()
    return {
      proxy: proxyAt(deadPort),
      'goog:chromeOptions': {
        binary: executablePath,
        args: [
          ...args,
          '--headless',
          '--disable-component-update',
          '--disable-component-extensions-with-background-pages',
          '--disable-sync',
          '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
        ],
      },
    }
  },
}

/** Debian's Firefox ESR. */
export const FIREFOX: Engine = {
  name: 'Firefox',
  driver: ['geckodriver', '--websocket-port=0'],
  capabilities: (deadPort) => ({
    proxy: proxyAt(deadPort),
    'moz:firefoxOptions': {
      binary: findProgram('firefox-esr'),
      args: ['-headless'],
      // Spare processes cost more CPU time than the tests.
      prefs: {
        ...FIREFOX_PREFERENCES,
        'dom.ipc.processPrelaunch.enabled': false,
        'fission.webContentIsolationStrategy': 0,
        'dom.ipc.processCount': 2,
        'dom.ipc.keepProcessesAlive.web': 2,
      },
      // A release build ignores `services.settings.server` without this.
      env: { MOZ_REMOTE_SETTINGS_DEVTOOLS: '1' },
    },
  }),
}

/** The MiniBrowser of WebKitGTK, which has neither background services nor a headless mode. */
export const WEBKIT: Engine = {
  name: 'WebKit',
  driver: ['WebKitWebDriver', '--host=127.0.0.1'],
  needsDisplay: true,
  capabilities: (deadPort) => ({ proxy: proxyAt(deadPort) }),
}
