// A stand-in for your database: one JSON file.
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export interface Order {
  id: number
  org: string
  total: number
  status: 'open' | 'paid'
}

interface Data {
  members: Record<string, string[]>
  orders: Order[]
  jobs: Record<string, string>
}

const PAGE_SIZE = 5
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

  async addOrder(org: string) {
    const order = newOrder(data.orders.length + 1, org)
    data.orders.push(order)
    save()
    return order
  },

  async payOrder(org: string, id: number) {
    const order = data.orders.find((each) => each.org === org && each.id === id)
    if (order) order.status = 'paid'
    save()
    return order
  },

  async setMember(org: string, user: string, isMember: boolean) {
    const others = membersOf(org).filter((each) => each !== user)
    data.members[org] = isMember ? [...others, user] : others
    save()
  },

  async addJob(user: string) {
    const id = randomUUID()
    data.jobs[id] = user
    save()
    return id
  },
}
