// The test's own access to an application's database, which bypasses its server and so publishes nothing.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PAGE_SIZE } from './application.ts'

/** Opens the folder that `reset` of an application has returned. */
export function databaseIn(folder: string) {
  const path = (name) => join(folder, name)
  const read = () => JSON.parse(readFileSync(path('orders'), 'utf8'))
  function add(title, status = 'open') {
    const orders = read()
    const order = { id: orders.length + 1, title, status }
    writeFileSync(path('orders'), JSON.stringify([...orders, order]))
  }

  return {
    add,
    rename(id, title) {
      const orders = read().map((order) => (order.id === id ? { ...order, title } : order))
      writeFileSync(path('orders'), JSON.stringify(orders))
    },
    /** Adds orders up to the id 60. Those with an even id are paid. */
    fill() {
      for (let id = 2; id <= 60; id++) add(`order ${id}`, id % 2 ? 'open' : 'paid')
    },
    titles: (status = 'all', page = 1) =>
      read()
        .filter((order) => status === 'all' || order.status === status)
        .slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)
        .map(({ title }) => title),
    /** The queries that have read their rows, each as `<status>-<page>`. */
    queries: () =>
      existsSync(path('queries')) ? (readFileSync(path('queries'), 'utf8').match(/.+/g) ?? []) : [],
    /** Delays the responses to a query, or the publish of an update to a title. @returns Ends that. */
    hold(name) {
      writeFileSync(path(`hold-${name}`), '')
      return () => rmSync(path(`hold-${name}`))
    },
    readmit: (user) => rmSync(path(`removed-${user}`)),
  }
}
