// The bindings import values only from here, so that the package has one copy of the stores.
export { ChannelStore, channelStore } from './channel-store.ts'
export { LINGER_MS } from './lingering-store.ts'
export { keyOf } from './name-key.ts'
export { PresenceStore } from './presence-store.ts'
export { publishStore } from './publish-store.ts'
export { subscriptionGroup } from './subscription-group.ts'
export { SubscriptionStore } from './subscription-store.ts'
export { Session } from './session.ts'
