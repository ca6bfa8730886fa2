import { attach } from 'respcast'
import { channels } from './channels.mjs'

async function configureServer({ httpServer, middlewares }) {
  // Vitest has no HTTP server.
  if (!httpServer) return

  const respcast = await attach(httpServer, { channels })
  middlewares.use('/api/token', respcast.tokenRoute({ user: () => '42' }))
}

export default { plugins: [{ name: 'respcast', configureServer }] }
