import { SEND_LESS } from '../../../shared/protocol/answers/error-text.ts'

/** A request that the routes reject. The page shows the message. */
export class Rejection extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** For a request that exceeds a limit on its size. */
export function tooLarge(reason: string): Rejection {
  return new Rejection(413, `${reason} ${SEND_LESS}`)
}

/** For a page that continues a message from which its chat has moved on. */
export function outdated(): Rejection {
  return new Rejection(409, 'This chat has changed in another tab. Reload the page.')
}
