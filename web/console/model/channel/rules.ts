import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { bytesOf, fieldsOf, labelOf, numberOf, recordOf } from '../reply.ts'

/** The limits of a `history` rule. */
export interface HistoryRule {
  readonly pattern: string
  readonly count: number
  readonly ageSeconds: number
  readonly bytes: number
}

interface ChannelRules {
  readonly history: HistoryRule | undefined
  readonly hasPresence: boolean
  /** The glob of its publish hook. */
  readonly hook: string | undefined
}

/** Reads the reply of RESPCAST RULES. */
export function readRules(reply: RespValue): ChannelRules {
  const fields = recordOf(reply)
  const history = fields.get('history') ?? null
  const hook = fields.get('hook') ?? null
  return {
    history: history === null ? undefined : readHistoryRule(history),
    hasPresence: numberOf(fields.get('presence')) === 1,
    hook: hook === null ? undefined : labelOf(bytesOf(hook)),
  }
}

function readHistoryRule(record: RespValue): HistoryRule {
  const text = fieldsOf(record)
  return {
    pattern: labelOf(bytesOf(recordOf(record).get('pattern'))),
    count: Number(text('count')),
    ageSeconds: Number(text('age')),
    bytes: Number(text('bytes')),
  }
}
