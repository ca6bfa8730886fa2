import { tokenMinter } from 'respcast/token'
import { defineConfig } from 'vite'

const server = process.env.RESPCAST_URL ?? 'http://127.0.0.1:8080'
const address = { host: '127.0.0.1', port: Number(process.env.PORT ?? 3000), strictPort: true }

/** Stands in for the application's back end, which answers `POST /token`. */
function serveTokens({ middlewares }) {
  const minter = tokenMinter({
    issuer: 'examples',
    audience: 'examples',
    secret: process.env.RESPCAST_JWT_SECRET ?? '',
  })
  middlewares.use('/token', async (request, response, next) => {
    if (request.method !== 'POST') return next()
    try {
      const token = await minter.mint({ sub: 'guest', roles: ['guest'] })
      return response.writeHead(200, { 'Cache-Control': 'no-store' }).end(token)
    } catch (error) {
      return next(error)
    }
  })
}

export default defineConfig({
  plugins: [{ name: 'tokens', configureServer: serveTokens, configurePreviewServer: serveTokens }],
  define: { 'import.meta.env.RESPCAST_WS': JSON.stringify(`${server.replace('http', 'ws')}/ws`) },
  server: address,
  preview: address,
})
