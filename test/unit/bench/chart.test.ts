import { expect, test } from 'vitest'
import { drawChart } from '../../../bench/latency/chart.ts'
import type { Trial } from '../../../bench/latency/generator.ts'
import type { Result } from '../../../bench/latency/measure.ts'

function resultOf(name: string): Result {
  const trials = [1_000, 2_000].map((rate) => ({ rate, p99Ms: rate / 100 }) as Trial)
  return { name, version: '', capacity: 1_000, fixed: [], trials }
}

test('each product has a curve in the color of its legend', () => {
  const names = ['Respcast', 'Valkey', 'NATS', 'Nchan', 'Socket.IO', 'plain ws']
  const svg = drawChart({ inbox: names.map(resultOf) })
  const legend = [...svg.matchAll(/fill="(#\w+)"[^>]*>● ([^<]+)/g)]
  const curves = [...svg.matchAll(/<polyline [^>]*stroke="(#\w+)"/g)].map(([, color]) => color)
  expect(legend.map((match) => match[2])).toEqual(names)
  expect(legend.map(([, color]) => color)).toEqual(curves)
  expect(new Set(curves).size).toBe(names.length)
})
