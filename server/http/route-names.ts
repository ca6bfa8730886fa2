/** The routes that the Fastify plugin can mount. */
export const ROUTE_NAMES = ['websocket', 'events', 'publish'] as const

/** A route of the Fastify plugin: the WebSocket, server-sent events, or HTTP publishing. */
export type RespcastRoute = (typeof ROUTE_NAMES)[number]
