import type { Client, QueryResult } from 'pg'
import { databaseHold } from './problem.ts'

/** A result row. Its values are text as PostgreSQL sends it, whatever parsers the application has set in `pg`. */
export type Fields = Readonly<Record<string, string | null>>

/** A connection that does not answer for so long is replaced. */
const TIMEOUT_MS = 10_000

/** One connection. It keeps no session state, so a pooler may give each transaction another backend. */
export class Connection {
  readonly #client: Client
  #last: Promise<unknown>
  /** The cause of a loss between queries, which the next query would not name. */
  #lost: Error | undefined

  private constructor(client: Client) {
    this.#client = client
    client.on('error', (error) => (this.#lost ??= error))
    this.#last = client.connect().catch((error: Error) => (this.#lost ??= error))
  }

  /** Loads `pg`, which a server without an outbox does without. The first query reports a failure to connect. */
  static async open(url: string): Promise<Connection> {
    const { default: pg } = await import('pg')
    return new Connection(
      new pg.Client({
        connectionString: url,
        fallback_application_name: 'respcast',
        connectionTimeoutMillis: TIMEOUT_MS,
        query_timeout: TIMEOUT_MS,
        types: { getTypeParser: () => String },
      }),
    )
  }

  /**
   * Runs SQL after that of earlier calls. Without values, it may have several statements, which then cost one round trip.
   *
   * @returns The rows of each statement.
   * @throws {Hold} With the error of `pg` as its cause.
   */
  async query(sql: string, values?: unknown[]): Promise<Fields[][]> {
    const result = this.#last.then(() => {
      if (this.#lost) throw this.#lost
      return this.#client.query(sql, values)
    })
    this.#last = result.catch(() => {})
    try {
      const results: QueryResult<Fields>[] = [await result].flat()
      return results.map(({ rows }) => rows)
    } catch (error) {
      throw Object.assign(databaseHold(error), { cause: error })
    }
  }

  /** Quotes text for SQL with several statements, which takes no parameters. */
  literal(text: string): string {
    return this.#client.escapeLiteral(text)
  }

  /** Rolls back an open transaction. It does not wait for a database that may never answer. */
  close(): void {
    void this.#client.end()
    this.#client.connection.stream.destroy()
  }
}
