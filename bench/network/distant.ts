import type { Browser } from 'playwright-core'
import { launchChromium } from '../../test/browser/chromium.ts'
import { DelayingRelay } from '../../test/support/topologies/delaying-relay.ts'
import type { Product } from './products.ts'
import { startSite, type Site } from './site.ts'

/** A browser, and an application that it reaches only through a relay. */
export interface Distant {
  readonly name: string
  readonly browser: Browser
  readonly site: Site
  readonly relay: DelayingRelay
}

/** Measures the products in turns, in one Chromium. @returns For each product, the results of its runs. */
export async function atDistance<Result>(
  products: readonly Product[],
  { roundTripMs, runs }: { roundTripMs: number; runs: number },
  measure: (distant: Distant, run: number) => Promise<Result>,
): Promise<Result[][]> {
  const browser = await launchChromium()
  const entrants: (Distant & { results: Result[] })[] = []
  try {
    for (const product of products) {
      const site = await startSite(product)
      const relay = await DelayingRelay.start(site.port, roundTripMs)
      entrants.push({ name: product.name, browser, site, relay, results: [] })
    }
    for (let run = 0; run < runs; run++) {
      for (const entrant of entrants) {
        entrant.results.push(await measure(entrant, run))
        for (const context of browser.contexts()) await context.close()
      }
    }
    return entrants.map(({ results }) => results)
  } finally {
    await browser.close()
    for (const { site, relay } of entrants) {
      await relay.stop()
      await site.close()
    }
  }
}
