import type { Measurement } from './measurement.ts'

/** This server's members and watchers. */
export const PRESENCE = [
  {
    metric: 'respcast_presence_rules',
    type: 'gauge',
    help: 'Configured presence rules.',
    info: { section: 'Presence', name: 'presence_rules' },
    read: ({ presence }) => presence.ruleCount,
  },
  {
    metric: 'respcast_presence_members',
    type: 'gauge',
    help: 'Members at this server, including those in their grace period. A user counts once for each room.',
    info: { section: 'Presence', name: 'presence_members' },
    read: ({ presence }) => presence.members.size,
  },
  {
    metric: 'respcast_presence_rooms',
    type: 'gauge',
    help: 'Rooms with a member at this server.',
    info: { section: 'Presence', name: 'presence_rooms' },
    read: ({ presence }) => presence.members.roomCount,
  },
  {
    metric: 'respcast_presence_watchers',
    type: 'gauge',
    help: 'Presence watches. A client counts once for each room.',
    info: { section: 'Presence', name: 'presence_watchers' },
    read: ({ presence }) => presence.watchers.size,
  },
  {
    metric: 'respcast_presence_available',
    type: 'gauge',
    help: '0 while presence commands answer TRYAGAIN, otherwise 1.',
    info: { section: 'Presence', name: 'presence_available' },
    read: ({ presence }) => Number(presence.store.isAvailable),
  },
] as const satisfies readonly Measurement[]
