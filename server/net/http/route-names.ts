/** The routes that the Fastify plugin can mount. */
export const ROUTE_NAMES = ['websocket', 'events', 'publish', 'history', 'presence', 'api'] as const

/** A route of the Fastify plugin: the WebSocket, server-sent events, HTTP publishing, reading history, setting presence state, or the backend API. */
export type RespcastRoute = (typeof ROUTE_NAMES)[number]
