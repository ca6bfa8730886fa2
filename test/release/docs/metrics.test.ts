import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { findDirective } from '../../../server/foundation/config/directives.ts'
import { MEASUREMENTS } from '../../../server/commands/stats/measurements/all.ts'

const ROOT = join(import.meta.dirname, '../../..')

function read(page: string): string {
  return readFileSync(join(ROOT, 'docs', page), 'utf8')
}

const PAGE = read('reference/metrics.md') + read('operate/monitoring.md')

const LIMITS = read('reference/limits.md')

/** Metrics that a text names; those of the process are prom-client's. */
function namedIn(text: string): string[] {
  return [...text.matchAll(/\brespcast_[a-z_]+/g)].map(([name]) => name)
}

const NAMES = MEASUREMENTS.map(({ metric }): string => metric)

describe('docs/reference/metrics.md and docs/reference/limits.md', () => {
  test('names no metric that is not there', () => {
    const pages = [PAGE, LIMITS, read('reference/commands.md'), read('operate/operations.md')].join(
      '\n',
    )
    const infoFields = ['respcast_version', 'respcast_ready', 'respcast_problem']
    const unknown = namedIn(pages).filter((name) => ![...NAMES, ...infoFields].includes(name))
    expect(unknown).toEqual([])
  })

  const RULES = readFileSync(join(ROOT, 'deploy/prometheus/rules.yml'), 'utf8')
  const ALERTS = [...RULES.matchAll(/- alert: (\w+)\n +expr: (.+)/g)]

  test('says for each alert of deploy/ what to do, in their order, and each has a test', () => {
    const names = ALERTS.map(([, name]) => name)
    const rows = [...PAGE.matchAll(/^\| `(Respcast\w+)` \| .{40,} \|$/gm)]
    expect(rows.map(([, name]) => name)).toEqual(names)
    const tests = readFileSync(join(ROOT, 'deploy/prometheus/rules.test.yml'), 'utf8')
    const raised = tests.matchAll(/alertname: (\w+)\n +eval_time: \w+\n +exp_alerts:\n/g)
    expect([...raised].map(([, name]) => name)).toEqual(names)
    const unraised = tests.matchAll(/\{ alertname: (\w+), eval_time: \w+ \}/g)
    expect([...unraised].map(([, name]) => name)).toEqual(names)
  })

  test('has metrics that are there in each alert, and in the dashboard', () => {
    const dashboard = readFileSync(join(ROOT, 'deploy/grafana/respcast.json'), 'utf8')
    const known = [...NAMES, ...NAMES.flatMap((name) => [`${name}_sum`, `${name}_count`])]
    const expressions = [
      ...ALERTS.map(([, , expression = '']) => expression),
      ...[...dashboard.matchAll(/"expr": "(.*)"/g)].map(([, expression = '']) => expression),
    ]
    expect(expressions.length).toBeGreaterThan(50)
    for (const expression of expressions) {
      const used = expression.match(/\brespcast_\w+/g) ?? []
      expect(used.filter((name) => !known.includes(name))).toEqual([])
    }
  })

  test('has every history, presence and publishing metric in the dashboard, in panels that do not overlap', () => {
    const text = readFileSync(join(ROOT, 'deploy/grafana/respcast.json'), 'utf8')
    const charted = namedIn(text).map((name) => name.replace(/_sum$/, ''))
    const missing = NAMES.filter(
      (name) => /_(history|presence|hook|publish)_/.test(name) && !charted.includes(name),
    )
    // Rule counts are settings, and the position only repeats the count of recorded messages.
    expect(missing.toSorted()).toEqual([
      'respcast_history_position',
      'respcast_history_rules',
      'respcast_presence_rules',
    ])

    const { panels } = JSON.parse(text) as {
      panels: { id: number; gridPos: Record<'x' | 'y' | 'w' | 'h', number> }[]
    }
    const cells = panels.flatMap(({ gridPos: { x, y, w, h } }) =>
      Array.from({ length: w * h }, (_, at) => `${x + (at % w)},${y + Math.floor(at / w)}`),
    )
    expect(new Set(cells).size).toBe(cells.length)
    expect(new Set(panels.map(({ id }) => id)).size).toBe(panels.length)
  })

  test('has a metric, and directives that exist, in each row of limits', () => {
    const rows = LIMITS.split('\n\n')
      .filter((block) => block.startsWith('| Limit |'))
      .flatMap((table) => table.trim().split('\n').slice(2))
    expect(rows.length).toBeGreaterThan(30)
    for (const row of rows) {
      const [, what, directives = '', , metrics = ''] = row.split('|')
      expect({ what, hasMetric: namedIn(metrics).length > 0 }).toEqual({ what, hasMetric: true })
      for (const [, name = ''] of directives.matchAll(/`([a-z-]+)`/g)) {
        expect({ name, isThere: findDirective(name) !== undefined }).toEqual({
          name,
          isThere: true,
        })
      }
    }
  })
})
