/** Draws p99 latency against publish rate as SVG, one panel for each load with a capacity. Both axes are logarithmic. */
import { P99_LIMIT_MS } from './capacity.ts'
import type { Result } from './measure.ts'

/** The servers that are drawn, in colors that color-blind readers can tell apart. */
const COLORS = new Map([
  ['Respcast', '#d55e00'],
  ['Valkey', '#0072b2'],
  ['NATS', '#009e73'],
  ['Nchan', '#cc79a7'],
  ['Socket.IO', '#000000'],
  ['plain ws', '#777777'],
])

const PANEL = { width: 450, left: 44, right: 436, top: 58, bottom: 268 }
const LATENCY_TICKS = [0.1, 1, 10, 100, 1_000]

type Point = readonly [rate: number, p99Ms: number]

/** The best trial of one run at each rate, as in the search for capacity. */
function curve({ trials }: Result): Point[] {
  const best = new Map<number, number>()
  for (const { rate, p99Ms } of trials) best.set(rate, Math.min(p99Ms, best.get(rate) ?? Infinity))
  return [...best].toSorted(([a], [b]) => a - b)
}

function logScale(low: number, high: number, from: number, to: number): (value: number) => number {
  return (value) => {
    const part = Math.log(value / low) / Math.log(high / low)
    return Math.round(from + Math.min(Math.max(part, 0), 1) * (to - from))
  }
}

function label(x: number, y: number, text: string, attributes = 'text-anchor="middle"'): string {
  return `<text x="${x}" y="${y}" ${attributes}>${text}</text>`
}

function panel(name: string, results: readonly Result[]): string[] {
  const { left, right, top, bottom } = PANEL
  // Of each server, the run with the median capacity.
  const drawn = [...COLORS.keys()].flatMap((server) => {
    const runs = results.filter((result) => result.name === server)
    return runs.toSorted((a, b) => a.capacity - b.capacity)[runs.length >> 1] ?? []
  })
  const rates = drawn.flatMap((result) => result.trials.map(({ rate }) => rate))
  const [low, high] = [Math.min(...rates), Math.max(...rates)]
  const x = logScale(low, high, left, right)
  const y = logScale(Math.min(...LATENCY_TICKS), Math.max(...LATENCY_TICKS), bottom, top)
  const rateTicks = [1, 10, 100, 1e3, 1e4, 1e5, 1e6]
    .flatMap((decade) => [decade, decade * 3])
    .filter((rate) => rate >= low && rate <= high)
  return [
    label((left + right) / 2, top - 10, name, 'text-anchor="middle" font-weight="bold"'),
    ...LATENCY_TICKS.flatMap((ms) => [
      `<path d="M${left} ${y(ms)}H${right}" stroke="#ddd"/>`,
      label(left - 5, y(ms) + 4, String(ms), 'text-anchor="end"'),
    ]),
    ...rateTicks.map((rate) =>
      label(x(rate), bottom + 16, rate < 1e3 ? `${rate}` : `${rate / 1e3}k`),
    ),
    label((left + right) / 2, bottom + 34, 'messages per second'),
    `<path d="M${left} ${y(P99_LIMIT_MS)}H${right}" stroke="#222" stroke-dasharray="4"/>`,
    ...drawn.map((result) => {
      const points = curve(result).map(([rate, ms]) => `${x(rate)},${y(ms)}`)
      return `<polyline points="${points.join(' ')}" fill="none" stroke="${COLORS.get(result.name)}" stroke-width="2"/>`
    }),
  ]
}

export function drawChart(results: Readonly<Record<string, readonly Result[]>>): string {
  const loads = Object.entries(results).filter(([, runs]) =>
    runs.some(({ capacity }) => capacity > 0),
  )
  const width = PANEL.width * Math.max(loads.length, 2)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} 315" font-family="sans-serif" font-size="12">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    label(
      10,
      20,
      `p99 latency in ms. The dashed line is ${P99_LIMIT_MS} ms.`,
      'text-anchor="start"',
    ),
    ...[...COLORS].map(([name, color], at) =>
      label(width - (COLORS.size - at) * 90, 20, `● ${name}`, `fill="${color}" font-weight="bold"`),
    ),
    ...loads.flatMap(([name, measured], at) => [
      `<g transform="translate(${at * PANEL.width})">`,
      ...panel(name, measured),
      '</g>',
    ]),
    '</svg>\n',
  ].join('\n')
}
