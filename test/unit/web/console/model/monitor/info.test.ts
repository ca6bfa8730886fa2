import { describe, expect, test } from 'vitest'
import {
  cpuPercent,
  infoFields,
  parseInfo,
} from '../../../../../../web/console/model/monitor/info.ts'

describe('INFO', () => {
  test('INFO is sections of fields', () => {
    const sections = parseInfo('# Server\r\nredis_version:8.0.6\r\n\r\n# Clients\r\na:b:c\r\n')
    expect(sections).toEqual([
      { title: 'Server', fields: [['redis_version', '8.0.6']] },
      { title: 'Clients', fields: [['a', 'b:c']] },
    ])
    expect(infoFields(sections).get('a')).toBe('b:c')
  })
})

test('CPU use is the growth between two readings of one process', () => {
  const reading = (run: string, seconds: number, cpu: number) =>
    infoFields(
      parseInfo(
        `# All\r\nrun_id:${run}\r\nserver_time_usec:${seconds * 1e6}\r\nused_cpu_sys:${cpu}\r\nused_cpu_user:${2 * cpu}\r\n`,
      ),
    )
  expect(cpuPercent(reading('a', 10, 1), reading('a', 12, 1.5))).toBe(75)
  expect(cpuPercent(reading('a', 10, 1), reading('b', 12, 0))).toBeUndefined()
  expect(cpuPercent(reading('a', 10, 1), reading('a', 10, 1))).toBeUndefined()
})
