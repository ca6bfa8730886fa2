/** A request that the routes reject. The page shows the message. */
export class Rejection extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** For a page that continues a message from which its chat has moved on. */
export function outdated(): Rejection {
  return new Rejection(409, 'This chat has changed in another tab. Reload the page.')
}
