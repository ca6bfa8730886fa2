/** Negotiation of permessage-deflate (RFC 7692). */
import type { IncomingHttpHeaders } from 'node:http'
import { WINDOW_BITS } from '../../../core/delivery/deflate.ts'

/** Options for ws, which negotiates and inflates. Outgoing messages are compressed in `delivery/`. */
export const DEFLATE = {
  serverNoContextTakeover: true,
  clientNoContextTakeover: true,
  serverMaxWindowBits: WINDOW_BITS,
}

const HEADER = 'sec-websocket-extensions'
const SERVER_WINDOW = /server_max_window_bits="?(\d+)/

/** Removes offers that demand a smaller window than the shared one. ws would fail the upgrade instead of declining them. */
export function declineSmallWindows(headers: IncomingHttpHeaders): void {
  const offers = headers[HEADER]?.split(',') ?? []
  const usable = offers.filter(
    (offer) => Number(SERVER_WINDOW.exec(offer)?.[1] ?? WINDOW_BITS) >= WINDOW_BITS,
  )
  if (usable.length < offers.length) headers[HEADER] = usable.join(',').trim() || undefined
}
