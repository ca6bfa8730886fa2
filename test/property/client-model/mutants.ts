/** A fault to plant in the client's source. */
export interface ClientMutant {
  readonly name: string
  /** The checker's finding. */
  readonly breaks: RegExp
  readonly edits: readonly (readonly [file: string, search: string, replace: string])[]
}

const SUBSCRIBER = 'web/client/subscription/subscriber.ts'
const ROOMS = 'web/client/presence/rooms.ts'
const ACCESS = 'web/client/connection/access.ts'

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
  {
    name: 'a denied login ends the subscriptions that were never live',
    breaks: /is ended, expected/,
    edits: [
      [
        'web/client/registry/registry.ts',
        'handle.isAwaited && !handle.wasReady',
        '!handle.wasReady',
      ],
    ],
  },
  {
    name: 'a tab does not take over the token of its connection',
    breaks: /is denied, expected live/,
    edits: [[ACCESS, 'tokens.adopt(token, decisions)', 'false']],
  },
  {
    name: 'a page stays online after a 401',
    breaks: /online after a 401/,
    edits: [[ACCESS, "(error) && settings.mode === 'authorize'", '(error) && false']],
  },
  {
    name: 'a failed request is not repeated',
    breaks: /is pending, expected/,
    edits: [[ACCESS, "waits.has('retry')", 'false']],
  },
  {
    name: 'a denial under an outdated token is final',
    breaks: /is denied, expected live|is ended, expected live|a publish of/,
    edits: [
      [
        'web/client/connection/follow-channels.ts',
        '(checked === answer.issued && !this.#awaitsNewer)',
        'true',
      ],
    ],
  },
  {
    name: 'a name that is given up stays on the server',
    breaks: /the server holds/,
    edits: [['web/client/registry/phases.ts', 'isTried === true', 'false']],
  },
]
