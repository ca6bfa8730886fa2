import type { Page } from 'playwright-core'

const PER_SECOND = 60

/** Runs in a page: notes when each position of another tab's cursor, and so of its card, reaches the DOM. */
function watch(): void {
  globalThis.arrivals = {}
  new MutationObserver((changes) => {
    for (const { target } of changes)
      if (target.className === 'cursor') globalThis.arrivals[target.style.translate] ??= Date.now()
  }).observe(document.querySelector('main'), { subtree: true, attributeFilter: ['style'] })
}

/** Runs in a page: moves its pointer up and down a column, never to the same position twice. Playwright's mouse cannot keep the rate. */
async function move({ column, count, stepMs }) {
  const main = document.querySelector('main')
  const box = main.getBoundingClientRect()
  const startMs = Date.now()
  const moves = []
  for (let at = 0; at < count; at++) {
    // A hand does not wait for a busy page, so the lag counts from the time at which a move is due.
    const dueMs = Math.round(startMs + at * stepMs)
    if (dueMs > Date.now()) await new Promise((resolve) => setTimeout(resolve, dueMs - Date.now()))
    const x = (1700 + column * 3300 + Math.floor(at / 100)) / 100
    const y = 30 + Math.abs(100 - (at % 200)) / 2
    const clientX = box.x + (box.width * x) / 100
    const clientY = box.y + (box.height * y) / 100
    moves.push({ position: `${x}cqw ${y}cqh`, dueMs, sentMs: Date.now() })
    main.dispatchEvent(new PointerEvent('pointermove', { clientX, clientY, bubbles: true }))
  }
  return moves
}

function percentiles(lags: number[]): string {
  const at = (share: number) => lags.toSorted((a, b) => a - b)[Math.floor(lags.length * share)]
  return `median ${at(0.5)} ms, p95 ${at(0.95)} ms`
}

/** Moves the pointers of all pages at once, and waits until each last position has arrived. @returns The results, as text. */
export async function dragTogether(pages: Page[], seconds: number): Promise<string> {
  for (const page of pages) await page.evaluate(watch)
  const plan = { count: seconds * PER_SECOND, stepMs: 1000 / PER_SECOND }
  const sent = await Promise.all(
    pages.map((page, column) => page.evaluate(move, { ...plan, column })),
  )
  const [shown, all] = [[], []]
  for (const [viewer, page] of pages.entries()) {
    for (const moves of sent.toSpliced(viewer, 1)) {
      const last = moves.at(-1).position
      // A cursor that expired during a stall returns as a new element, which `watch` does not note.
      await page.locator(`.cursor[style*="${last}"]`).waitFor()
      const arrivals = await page.evaluate('arrivals')
      let arrivedMs = Date.now()
      for (const { position, dueMs } of moves.toReversed()) {
        arrivedMs = arrivals[position] ?? arrivedMs
        all.push(arrivedMs - dueMs)
        if (position in arrivals) shown.push(arrivedMs - dueMs)
      }
    }
  }
  const longestMs = Math.max(...sent.map((moves) => moves.at(-1).sentMs - moves[0].dueMs))
  const rate = ((plan.count - 1) * 1000) / longestMs
  return [
    `${rate.toFixed(1)} moves/s per tab, of which another shows ${((rate * shown.length) / all.length).toFixed(1)}/s`,
    `lag of the moves that are shown: ${percentiles(shown)}`,
    `lag of every move, until it or a later one is shown: ${percentiles(all)}`,
  ].join('\n')
}
