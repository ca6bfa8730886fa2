import type { FastifyReply, FastifyRequest, FastifySchema } from 'fastify'
import type { Caller } from '../../transport/caller.ts'
import type { Failure } from '../failure.ts'

/** One request of a client that has logged in. */
export interface Exchange {
  readonly request: FastifyRequest
  readonly reply: FastifyReply
  readonly caller: Caller
}

/** An HTTP route that runs commands. It only translates: the hook and the dispatcher do all checks. */
export interface ClientRoute<Input extends object = object> {
  /**
   * `write` is a POST with a body, `read` a GET with a large response, and `stream` a GET of server-sent events. `operation` is a POST
   * of the backend API: only for password users, and without the rates of untrusted clients.
   */
  readonly kind: 'write' | 'read' | 'stream' | 'operation'
  readonly url: string
  readonly operation: FastifySchema
  /** A body of this size is accepted even if `http-max-payload` is lower. */
  readonly allowedBytes?: number
  /** @param body Empty for a GET. */
  parse(request: FastifyRequest, body: Buffer): Input | Failure
  /** What the request counts against the user's rate; 1 by default. */
  cost?(input: Input): number
  /** Estimates the largest response of a `read`, which is reserved in `http-max-unsent-per-user` until its size is known. */
  responseBytes?(input: Input): number
  /** @returns A failure, the JSON of the response, or undefined if it has answered by itself. */
  serve(input: Input, exchange: Exchange): Promise<Failure | string | Buffer | undefined>
}
