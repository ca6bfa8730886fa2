import { checkPercentiles, percentileText } from '../checks.ts'
import { AT_START, LONG_MAX, boolean, integer, list } from '../spec.ts'

/** Records of slow commands, and traces. */
export const DIAGNOSTICS = {
  'slowlog-log-slower-than': integer(
    10_000,
    [-1, LONG_MAX],
    'Execution time from which a command is added to the SLOWLOG. -1 disables it.',
    { unit: 'microseconds', aliases: ['commandlog-execution-slower-than'] },
  ),
  'slowlog-max-len': integer(128, [0, LONG_MAX], 'Maximum entries in the slow log.', {
    aliases: ['commandlog-slow-execution-max-len'],
  }),
  'latency-monitor-threshold': integer(
    0,
    [0, LONG_MAX],
    'Execution time from which LATENCY samples a command. 0 disables it.',
    { unit: 'milliseconds' },
  ),
  'latency-tracking': boolean(
    'yes',
    'Track per-command latency for LATENCY HISTOGRAM and INFO latencystats.',
  ),
  'latency-tracking-info-percentiles': list('50 99 99.9', 'Percentiles in INFO latencystats.', {
    check: checkPercentiles,
    canonical: percentileText,
    singleSpaces: true,
  }),
  opentelemetry: boolean(
    'no',
    'Record spans for HTTP requests and their messages, using the OpenTelemetry SDK registered in the process.',
    AT_START,
  ),
}
