/**
 * Reports whether I/O and timers belong to the incoming request that started them, as on workerd and Vercel's edge runtime. They end
 * with that request, so no other may wait for them.
 */
export function isRequestScoped(): boolean {
  return 'WebSocketPair' in globalThis || 'EdgeRuntime' in globalThis
}
