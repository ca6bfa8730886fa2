import type { FastifyRequest } from 'fastify'
import { isOwnListener, type Entrance } from './access/entrance.ts'
import { badRequest, type Failure, isFailure } from './failure.ts'
import { channelOfUrl, type Message } from './publish/messages.ts'

/** The request target as it was sent. The server's own listener hides channels from its router. */
export function urlOf(request: FastifyRequest, entrance: Entrance): string {
  return isOwnListener(entrance) ? request.originalUrl : request.url
}

/** Reads the channel from the path of a route that ends in `/*`. */
export function channelOf(request: FastifyRequest, entrance: Entrance): Buffer | Failure {
  const path = request.routeOptions.url?.slice(0, -'/*'.length) ?? ''
  const channel = channelOfUrl(urlOf(request, entrance), path)
  return typeof channel === 'string' ? badRequest(channel) : channel
}

/** Pairs that channel with the body of a POST. */
export function messageOf(
  request: FastifyRequest,
  payload: Buffer,
  entrance: Entrance,
): Message | Failure {
  const channel = channelOf(request, entrance)
  return isFailure(channel) ? channel : { channel, payload }
}
