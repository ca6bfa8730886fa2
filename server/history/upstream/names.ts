import { dataKey } from '../../fleet/upstream/names.ts'

/** The keys and shard channels of a namespace's history. */
export interface HistoryNames {
  /** The only key that scripts declare. They derive the others from it. */
  readonly state: string
  /** Recorders agree on numbers here, and gateways announce senders. */
  readonly marks: string
  /** Tells gateways to read the state again at once. */
  readonly wake: string
  /** Precedes a gateway's id in the channel on which it gets the questions and answers of a `RollCall`. */
  readonly inbox: string
  /** Precedes a channel's name in its companion channel, which carries what was recorded. */
  readonly companion: string
}

export function historyNames(namespace: string): HistoryNames {
  const state = dataKey(namespace, 'history')
  return {
    state,
    marks: `${state}:marks`,
    wake: `${state}:wake`,
    inbox: `${state}:inbox:`,
    companion: `${state}:c:`,
  }
}
