/** A change to the client's source that reverts a fix. */
export interface ClientMutant {
  readonly name: string
  /** The checker's finding. */
  readonly breaks: RegExp
  readonly edits: readonly (readonly [file: string, search: string, replace: string])[]
}

const SUBSCRIBER = 'web/client/subscription/subscriber.ts'
const ROOMS = 'web/client/presence/rooms.ts'

export const CLIENT_MUTANTS: readonly ClientMutant[] = [
  {
    name: 'a full buffer drops messages without a gap',
    breaks: /reader lacks/,
    edits: [
      [SUBSCRIBER, 'return !isShared &&', 'return false &&'],
      [SUBSCRIBER, 'this.#parts.missed()', ''],
    ],
  },
  {
    name: 'a later subscriber does not ask the server whether messages are missing',
    breaks: /needless gap/,
    edits: [['web/client/subscription/past.ts', "'WITHTIME', 'STRICT'", "'UNKNOWN'"]],
  },
  {
    name: 'a reconnect restores a state that another tab has replaced',
    breaks: /has the state/,
    edits: [
      [ROOMS, "const isRestore = own.phase === 'applied'", 'const isRestore = false'],
      [ROOMS, 'own.isReplaced ||', ''],
    ],
  },
]
