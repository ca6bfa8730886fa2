export type {
  AnyClient,
  ChannelOptions,
  ChannelReaction,
  ChannelSnapshot,
  ChannelState,
  FollowOptions,
} from '../store/channel-store.ts'
export type {
  PresenceSnapshot,
  PresenceState,
  PresenceStoreOptions,
} from '../store/presence-store.ts'
export { RespcastProvider, useRespcast } from './hooks.ts'
export type { ProviderProps, Register } from './hooks.ts'
export { useChannel, usePresence } from './hooks.ts'
export { useConnection } from './hooks.ts'
