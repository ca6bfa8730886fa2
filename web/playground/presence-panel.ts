import type {
  PresenceChange,
  PresenceMember,
  PresenceRoom,
  RespcastClient,
} from '../client/index.ts'
import { RespcastError } from '../client/index.ts'
import { byId, make } from './dom.ts'
import { showTime } from './format.ts'
import { ruleHint } from './rule-hint.ts'

/** Number of joins and leaves that are shown. */
const MAX_EVENTS = 5

/** Who is online in one channel: the count, the members, the user's own state, and recent joins and leaves. */
export class PresencePanel {
  readonly #element: HTMLElement
  readonly #count = make('span', { className: 'quiet', data: { testid: 'member-count' } })
  readonly #note = make('p', { className: 'note', data: { testid: 'presence-note' } })
  readonly #members = make('ul', { className: 'members' })
  readonly #events = make('ol', { className: 'events' })
  readonly #form: HTMLFormElement
  readonly #room: PresenceRoom
  readonly #user: string | undefined
  #hasSnapshot = false

  /** @param user The page's own user. */
  constructor(client: RespcastClient, channel: string, user: string | undefined) {
    this.#user = user
    this.#form = stateForm(channel, (state) => this.#room.setState(state))
    this.#events.setAttribute('aria-label', `Joins and leaves in ${channel}`)
    this.#events.setAttribute('aria-live', 'polite')
    this.#element = make(
      'div',
      { className: 'room', data: { testid: 'room', channel } },
      make('h3', {}, make('span', { className: 'name', text: channel }), this.#count),
      this.#members,
      this.#note,
      this.#form,
      this.#events,
    )
    byId('rooms', HTMLDivElement).append(this.#element)
    this.#room = client.presence(channel)
    this.#room.addEventListener('status', () => this.#draw())
    this.#room.addEventListener('change', ({ detail }) => this.#changed(detail))
    for (const event of ['denied', 'paused'] as const) {
      this.#room.addEventListener(event, ({ detail: { code } }) => {
        this.#note.replaceChildren(...ruleHint('presence', channel, code))
      })
    }
    this.#draw()
  }

  /** Watches again after a denial. */
  retry(): void {
    void this.#room.retry()
  }

  close(): void {
    void this.#room.close()
    this.#element.remove()
  }

  #changed({ joined, left }: PresenceChange): void {
    // The first change lists those who were already there.
    if (this.#hasSnapshot) {
      for (const { user } of joined) this.#log(user, 'joined')
      for (const { user } of left) this.#log(user, 'left')
    }
    this.#hasSnapshot = true
    this.#draw()
  }

  #log(user: string, verb: string): void {
    const time = make('time', { text: showTime(new Date()) })
    const text = make('span', {}, make('bdi', { text: user }), new Text(` ${verb}`))
    this.#events.prepend(make('li', { data: { testid: 'presence-event' } }, time, text))
    if (this.#events.childElementCount > MAX_EVENTS) this.#events.lastElementChild?.remove()
  }

  #draw(): void {
    const { status, members, count } = this.#room
    // A denied room that never was live has ended, and its note says why.
    const isKnown = this.#hasSnapshot && (status === 'live' || status === 'pending')
    this.#element.dataset['status'] = status
    this.#form.hidden = !isKnown
    const label = status === 'live' ? 'online' : 'last seen online'
    this.#count.textContent = isKnown ? `${count} ${label}` : ''
    const shown = isKnown ? [...(members?.values() ?? [])] : []
    shown.sort((a, b) => a.user.localeCompare(b.user))
    this.#members.replaceChildren(...shown.map((member) => drawMember(member, this.#user)))
    if (status === 'live') this.#note.textContent = noteOf(this.#room)
  }
}

function noteOf({ members, count }: PresenceRoom): string {
  if (!members) return 'This room is too large to list.'
  if (count > 1) return ''
  return 'All tabs of a user are one member. Open a tab as another user to see it join.'
}

function drawMember(
  { user, info, state }: PresenceMember,
  self: string | undefined,
): HTMLLIElement {
  const item = make('li', { data: { testid: 'member', user } })
  const name = typeof info === 'object' && info !== null && 'name' in info ? info.name : undefined
  if (typeof name === 'string') item.append(make('bdi', { text: name }))
  item.append(make('bdi', { className: 'name', text: user }))
  if (user === self) item.append(make('span', { className: 'badge', text: 'you' }))
  if (state) item.append(make('bdi', { className: 'state', text: state }))
  return item
}

function stateForm(channel: string, setState: (state: string) => Promise<void>): HTMLFormElement {
  const input = make('input')
  input.autocomplete = 'off'
  input.placeholder = 'such as "away"'
  input.setAttribute('aria-label', `Your state in ${channel}`)
  const result = make('p', { className: 'result', data: { testid: 'state-result', failed: '' } })
  result.setAttribute('role', 'status')
  const form = make(
    'form',
    { className: 'fields' },
    make('label', { className: 'field wide', text: 'Your state' }, input),
    make('button', { text: 'Set' }),
    result,
  )
  form.addEventListener('submit', (event) => {
    event.preventDefault()
    result.textContent = ''
    setState(input.value).catch((error: unknown) => {
      const isReply = error instanceof RespcastError && error.code === 'ERR_REPLY'
      const reason = isReply ? `: ${error.message.slice(error.prefix?.length).trim()}` : ''
      result.textContent = `Your state was not set${reason}.`
    })
  })
  return form
}
