export type { AsJson } from '../../../shared/base/json.ts'
export type { SubscriptionListOptions } from '../store/subscription-group.ts'
export type { Snapshot } from '../../../shared/protocol/snapshot.ts'
export {
  ClosedError,
  ConnectionError,
  DecodeError,
  DeniedError,
  LimitError,
  OverflowError,
  ReplyError,
  RespcastError,
  SetupError,
  SignedOutError,
  TokenRouteError,
} from '../../client/index.ts'
export type {
  AnyClient,
  ChannelOptions,
  ChannelReaction,
  ChannelSnapshot,
  ChannelState,
  FollowOptions,
} from '../store/channel-store.ts'
export type {
  PresenceResult,
  PresenceSnapshot,
  PresenceState,
  PresenceStoreOptions,
} from '../store/presence-store.ts'
export type { EventSender, PublishSnapshot } from '../store/publish-store.ts'
export type { SessionOptions, UserId } from '../store/session-options.ts'
export {
  useChannel,
  useConnection,
  usePresence,
  usePublish,
  useRespcast,
  useSubscription,
} from './hooks.ts'
export { useLive } from './use-live.ts'
export { reloadQueries } from '../store/index.ts'
export type { LiveLoad, LiveOptions, LiveSnapshot } from '../store/live-store.ts'
export type { Register, SentData } from '../store/register.ts'
export type {
  EventSubscriptionOptions,
  SubscriptionOptions,
  SubscriptionSnapshot,
} from '../store/subscription-store.ts'
export { RespcastProvider, useRespcastUser } from './provider.ts'
export type { ProviderProps, SessionProviderProps } from './provider.ts'
