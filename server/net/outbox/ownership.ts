// A row reaches only the pages of the server or fleet that takes it. These checks keep other servers from taking rows unnoticed.

import { randomUUID } from 'node:crypto'
import type { Control } from '../../fleet/control/control.ts'
import type { TrustedIssuers } from '../../access/token/verify/trusted-issuers.ts'
import { Hold } from './problem.ts'
import type { State } from './tables.ts'

/** The parts of the server that identify its deployment. */
export interface OwnershipHost {
  readonly authenticator: { readonly issuers: Pick<TrustedIssuers, 'byIss'> }
  readonly control: Pick<Control, 'epoch'>
}

/** Compares this server with those that have relayed before. */
export class Ownership {
  readonly #host: OwnershipHost
  readonly #standalone = `standalone ${randomUUID()}`
  /** Each value that {@link relay} has had. */
  readonly #own = new Set<string>()
  #seenBatches: string | undefined

  constructor(host: OwnershipHost) {
    this.#host = host
  }

  /** The gateways of a namespace share their messages, so they count as one. Its name would not tell two upstreams apart. */
  get relay(): string {
    const { epoch } = this.#host.control
    return epoch === undefined ? this.#standalone : `namespace ${epoch}`
  }

  /**
   * The stored keys together with this server's. One key in common is enough, so a rotation passes the outbox on. Time never does, or a
   * developer's machine would take it during an outage.
   *
   * @throws {Hold} If they have none in common.
   */
  keysAfter({ keys }: State): string[] {
    const own = this.#keys()
    if (keys.length === 0 || own.some((key) => keys.includes(key)))
      return [...new Set([...keys, ...own])]
    throw new Hold(
      'the outbox belongs to servers with other token keys',
      'Check that this is the right database. To hand it over, stop those servers, and run: select respcast.release()',
    )
  }

  /** Reports whether a server that does not share its messages with this one has taken rows since the last call. */
  hasMissedRows({ relay, batches }: State): boolean {
    const isNew = (this.#seenBatches ?? batches) !== batches
    this.#seenBatches = batches
    return !this.#own.add(this.relay).has(relay) && isNew
  }

  /** A thumbprint of a secret is a slow hash. A provider rotates its keys, so its URL stands for them, without a query that may be secret. */
  #keys(): string[] {
    const keys = [...this.#host.authenticator.issuers.byIss.values()].flatMap((trusted) => {
      const source = trusted.issuer.keys
      return source.kind === 'jwks-url'
        ? source.url.replace(/[?#].*/s, '')
        : trusted.keys.thumbprints()
    })
    return keys.length > 0 ? keys : ['none']
  }
}
