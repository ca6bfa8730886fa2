// A stand-in for your database: one JSON file.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface Order {
  id: number
  org: string
  total: number
  status: 'open' | 'paid'
  /** Names the request that created the order. */
  key?: string
}

interface Data {
  members: Record<string, string[]>
  orders: Order[]
  jobs: Record<string, string>
  runningJobs?: string[]
}

const PAGE_SIZE = 5
const USERS = new Set(['ann', 'bob'])
const OWNERS = new Map([
  ['acme', 'ann'],
  ['globex', 'ann'],
])
const FILE = process.env.ORDERS_FILE ?? join(tmpdir(), 'respcast-orders.json')

function newOrder(id: number, org: string): Order {
  return { id, org, total: 20 + ((id * 37) % 180), status: 'open' }
}

const data: Data = existsSync(FILE)
  ? JSON.parse(readFileSync(FILE, 'utf8'))
  : {
      members: { acme: ['ann', 'bob'], globex: ['ann'] },
      orders: Array.from({ length: 16 }, (_, at) => newOrder(at + 1, at < 12 ? 'acme' : 'globex')),
      jobs: {},
    }

function save(): void {
  writeFileSync(`${FILE}.new`, JSON.stringify(data))
  renameSync(`${FILE}.new`, FILE)
}

function membersOf(org: string): string[] {
  return Object.hasOwn(data.members, org) ? (data.members[org] ?? []) : []
}

export const db = {
  isUser: async (user: string) => USERS.has(user),
  owner: async (org: string) => OWNERS.get(org),
  members: async (org: string) => membersOf(org),
  isMember: async (user: string, org: string) => membersOf(org).includes(user),
  mayRead: async (user: string, id: number) =>
    data.orders.some((order) => order.id === id && membersOf(order.org).includes(user)),
  ownsJob: async (user: string, id: string) => data.jobs[id] === user,

  async orders(org: string, page: number) {
    const all = data.orders.filter((order) => order.org === org).toReversed()
    const rows = all.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)
    return { rows, pages: Math.ceil(all.length / PAGE_SIZE) }
  },

  /** Returns the earlier order for a repeated key, as with a unique index. */
  async addOrder(org: string, key: string) {
    const earlier = data.orders.find((each) => each.org === org && each.key === key)
    if (earlier) return earlier
    const order = { ...newOrder(data.orders.length + 1, org), key }
    data.orders.push(order)
    save()
    return order
  },

  /** Pays only an open order, as `UPDATE … WHERE status = 'open'` does. Returns the status that it had. */
  async payOrder(org: string, id: number) {
    const order = data.orders.find((each) => each.org === org && each.id === id)
    const status = order?.status
    if (order) order.status = 'paid'
    save()
    return status
  },

  async setMember(org: string, user: string, isMember: boolean) {
    const others = membersOf(org).filter((each) => each !== user)
    data.members[org] = isMember ? [...others, user] : others
    save()
  },

  runningJobs: async () => data.runningJobs ?? [],

  /** Returns false if the job exists. */
  async addJob(user: string, id: string) {
    if (Object.hasOwn(data.jobs, id)) return false
    data.jobs[id] = user
    data.runningJobs = [...(data.runningJobs ?? []), id]
    save()
    return true
  },

  async endJob(id: string) {
    data.runningJobs = data.runningJobs?.filter((each) => each !== id)
    save()
  },
}
