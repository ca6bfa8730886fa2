import type { FastifyInstance } from 'fastify'
import {
  notReady,
  notServing,
  type ReadinessHost,
} from '../../../commands/command/server/readiness.ts'
import type { HttpHost } from '../http-host.ts'

/** Serves the health checks of the public listener. The reasons name addresses and files, so they go to the log instead. */
export function servePublicChecks(
  app: FastifyInstance,
  core: ReadinessHost & Pick<HttpHost, 'health' | 'peerLog' | 'startup'>,
): void {
  const checks = [
    {
      url: '/readyz',
      read: () => notServing(core),
      passed: () => (core.history.isBlocked || notReady(core).length > 0 ? 'degraded' : 'ready'),
      failed: 'not ready',
    },
    {
      url: '/healthz',
      read: () => core.health.problems,
      passed: () => 'healthy',
      failed: 'not healthy',
    },
  ]
  for (const { url, read, passed, failed } of checks) {
    // A directive may have put another route there.
    if (app.hasRoute({ method: 'GET', url })) continue
    let logged: readonly string[] = []
    app.get(url, (_request, reply) => {
      const problems = read()
      const unexpected = core.drain.isDraining || core.startup.pending ? [] : problems
      for (const reason of unexpected) {
        if (!logged.includes(reason)) core.peerLog.write('notReady', () => ({ reason }))
      }
      logged = unexpected
      void reply
        .code(problems.length === 0 ? 200 : 503)
        .header('cache-control', 'no-store')
        .send({ status: problems.length === 0 ? passed() : failed })
    })
  }
}
