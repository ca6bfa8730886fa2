/** Passes the compile cache of vitest.config.ts on to a process that inherits no variables. Tests start servers by the hundred. */
export const COMPILE_CACHE = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] }
