import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest'
import { SCHEMA_SQL } from '../../../server/net/outbox/schema.ts'
import type { Directives } from '../core/settings.ts'
import { folderWith } from '../folder.ts'
import { backendUser } from '../programs/command-env.ts'
import { startServer } from '../server.ts'
import { Postgres, queryOnce } from '../topologies/postgres.ts'
import { untilEnd } from '../until-end.ts'
import { openReader, tokenOf } from './reader.ts'

/** Starts one PostgreSQL for the tests of a file. @returns Makes a new database, by default with the schema. */
export function usePostgres() {
  let postgres: Postgres
  beforeAll(async () => void (postgres = await Postgres.start()))
  afterAll(() => postgres?.stop())
  return async (schema = SCHEMA_SQL) => {
    const url = await postgres.createDatabase()
    const query = (sql: string, values?: unknown[]) => queryOnce(url, sql, values)
    await query(schema)
    const drained = () => expect.poll(() => query('select id from respcast.outbox')).toEqual([])
    return { postgres, url, query, drained }
  }
}

/** Starts a server in this process that relays an outbox, until the test ends. */
export async function startRelay(outbox: string, directives: Directives = {}) {
  const logFile = join(folderWith(), 'log')
  const all = { 'http-api': 'yes', user: [backendUser()], ...directives }
  const server = await untilEnd(
    startServer({ directives: all, env: { RESPCAST_CONF_OUTBOX: outbox }, logFile }),
  )
  const metrics = async () => (await fetch(`http://127.0.0.1:${server.adminPort}/metrics`)).text()
  return {
    ...server,
    metrics,
    log: () => readFileSync(logFile, 'utf8'),
    /** Waits until the relay has read the outbox. */
    polled: () => expect.poll(metrics).toMatch(/^respcast_outbox_oldest_seconds /m),
    /** A page that keeps its token. */
    async page(user: string, channel = 'news') {
      const token = await tokenOf(user)
      const reader = await openReader({ url: server.wsUrl, token }, channel)
      onTestFinished(() => reader.close())
      return reader
    },
  }
}
