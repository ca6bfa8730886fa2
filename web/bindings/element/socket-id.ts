import { onHtmxHeaders } from './htmx.ts'
import { currentClient } from './page-connection.ts'
import { onTurboHeaders } from './turbo.ts'

/** Adds the header of Laravel's `toOthers()` to the requests of htmx and Turbo. */
export function addSocketIdToRequests(): void {
  for (const onHeaders of [onHtmxHeaders, onTurboHeaders]) {
    onHeaders((headers) => {
      const client = currentClient()
      if (client) headers['X-Socket-ID'] = client.socketId
    })
  }
}
