/** Checks the presence in one channel. */
export class Members {
  #site
  #room
  #pages
  /**
   * What is known of each user since the last check: the pages that have held the room all along, the server's member, and the state
   * that it must have.
   */
  #known = new Map()
  #states = 0

  constructor(site, room, pages) {
    this.#site = site
    this.#room = room
    this.#pages = pages
  }

  /** A page gives the room up. That ends the grace period of one that is between two connections or streams. */
  release(page) {
    this.#known.delete(page.user)
  }

  /** Any user may be away for longer than the grace period. */
  forget() {
    this.#known.clear()
  }

  /** @param pass Lets time pass. */
  async setState(page, pass) {
    const known = this.#known.get(page.user)
    const state = `${page.user} ${++this.#states}`
    // Until then, it may wait for a connection, and so be sent after another page's.
    await pass(4000)
    const isSet = page.user && this.#holds(page) && page.room?.status === 'live'
    if (isSet) page.room.setState(state).catch(() => this.release(page))
    await pass(2000)
    if (isSet && known) known.state = state
  }

  /** The first difference between the server, the pages' lists and the model. */
  problem(users) {
    return users.map((user) => this.#wrongMembership(user) ?? this.#wrongState(user)).find(Boolean)
  }

  /** Notes the members after a check. */
  note(users) {
    for (const user of users) {
      const { serial } = this.#onServer(user) ?? {}
      // A page whose session has ended stops at its next request.
      const mayLeave = this.#pages.some(
        (page) => !page.user && page.client.identity?.user === `jwt:${user}`,
      )
      if (serial === undefined || mayLeave) this.#known.delete(user)
      else this.#known.set(user, { ...this.#known.get(user), serial })
    }
  }

  #holds({ readers }) {
    return readers.some(({ channel, isLive }) => channel.name === this.#room && isLive)
  }

  #onServer(user) {
    return this.#site.core.presence.members.room(this.#room)?.get(`jwt:${user}`)
  }

  #wrongMembership(user) {
    const name = `jwt:${user}`
    const isMember = this.#onServer(user) !== undefined
    const isHeld = this.#pages.some(
      (page) => page.client.identity?.user === name && this.#holds(page),
    )
    if (isMember !== isHeld) return `${user} is${isMember ? '' : ' not'} a member`
    const isStale = this.#pages.some(
      ({ room }) => room?.status === 'live' && room.members && room.members.has(name) !== isMember,
    )
    return isStale ? `a page's list is wrong about ${user}` : undefined
  }

  #wrongState(user) {
    const { serial, state } = this.#onServer(user) ?? {}
    const known = this.#known.get(user)
    if (known && serial !== known.serial) return `${user} left and joined again`
    const isRight = known?.state ? state === known.state : (state ?? user).startsWith(user)
    return isRight
      ? undefined
      : `${user} has the state ${state}, expected ${known?.state ?? 'its own'}`
  }
}
