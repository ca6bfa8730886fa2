// The entry point of `element.js`.

import { ChannelElement } from './channel-element.ts'
import { watchInsertions } from './freshness.ts'
import { omitFromHtmxParameters } from './htmx.ts'
import { addSocketIdToRequests } from './socket-id.ts'

// A page may load the script again under another name, as after a deploy.
if (!customElements.get('respcast-channel')) {
  customElements.define('respcast-channel', ChannelElement)
  addSocketIdToRequests()
  omitFromHtmxParameters('respcast-channel')
  watchInsertions()
}
