// The part of the cursor page that all products share. The global `board` drives it.
import { createElement as h, useEffect, useLayoutEffect } from 'react'

const board = {
  isLive: false,
  /** The positions that React has committed, each with its `lagMs`. */
  shown: [],
  /** The result of each send so far: true if the server confirmed it. */
  outcomes: [],
  /** Moves the pointer along a wave, on a schedule that a late step does not shift. */
  async move(count, perSecond) {
    const startMs = performance.now()
    for (let step = 0; step < count; step++) {
      const waitMs = startMs + (step * 1000) / perSecond - performance.now()
      await new Promise((resolve) => setTimeout(resolve, waitMs))
      const at = { clientX: 20 + (600 * step) / count, clientY: 150 + 80 * Math.sin(step / 10) }
      document
        .querySelector('svg')
        .dispatchEvent(new PointerEvent('pointermove', { ...at, bubbles: true }))
    }
  },
}
globalThis.board = board
let serial = 0

/** Sends the pointer's positions, and draws those of `trail`. */
export function Board({ isLive, trail, send }) {
  useEffect(() => void (board.isLive = isLive), [isLive])
  useLayoutEffect(() => {
    for (const position of trail.slice(board.shown.length))
      board.shown.push({ ...position, lagMs: Date.now() - position.sentMs })
  }, [trail])
  const onPointerMove = async ({ clientX: x, clientY: y }) => {
    board.outcomes.push(await send({ serial: serial++, x, y, sentMs: Date.now() }))
  }
  const last = trail.at(-1)
  return h(
    'svg',
    { width: 640, height: 260, onPointerMove },
    h('text', { x: 20, y: 30 }, `${trail.length} positions`),
    h('polyline', {
      points: trail.map(({ x, y }) => `${x},${y}`).join(' '),
      fill: 'none',
      stroke: 'gray',
    }),
    last && h('circle', { cx: last.x, cy: last.y, r: 6, fill: 'crimson' }),
  )
}
