import { compileGlob } from '../../../../shared/base/glob.ts'
import type { Selector, Selectors } from '../../acl/user.ts'
import { GlobIndex } from '../../../foundation/base/glob-index.ts'
import { MultiMap } from '../../../foundation/base/set-map.ts'
import type { Client } from '../../client/client.ts'
import { globsOf } from './channels.ts'

/** Token sessions by the channels that their tokens grant, for any command. */
export class ChannelHolders {
  /** Sessions share selectors, so the channels of a role are indexed once. Logins far outnumber rechecks of a pattern. */
  readonly #selectors = new GlobIndex<Selector>(false)
  readonly #clients = new MultiMap<Selector, Client>()

  add(client: Client, selectors: Selectors): void {
    for (const selector of grantingOf(selectors)) {
      if (this.#clients.add(selector, client) > 1) continue
      for (const glob of globsOf(selector)) this.#selectors.add(glob, selector)
    }
  }

  /** @param selectors Those that the session was added with. */
  delete(client: Client, selectors: Selectors): void {
    for (const selector of grantingOf(selectors)) {
      if (this.#clients.delete(selector, client) > 0) continue
      for (const glob of globsOf(selector)) this.#selectors.delete(glob, selector)
    }
  }

  /** At least the sessions whose tokens grant a channel that a pattern matches. */
  of(pattern: string): Set<Client> {
    const selectors = new Set<Selector>()
    this.#selectors.find(compileGlob(pattern), (selector) => {
      selectors.add(selector)
      return false
    })
    const clients = new Set<Client>()
    for (const selector of selectors)
      for (const client of this.#clients.get(selector)) clients.add(client)
    return clients
  }
}

/** Two roles can yield the same selector. */
function grantingOf(selectors: Selectors): Selector[] {
  return selectors.filter(
    (selector, at) =>
      (selector.allChannels || selector.channels.length > 0) && selectors.indexOf(selector) === at,
  )
}
