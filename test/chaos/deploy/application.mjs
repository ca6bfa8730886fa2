// `node application.mjs <configuration file> <port>`: a Fastify application with the built plugin.
import { fastify } from 'fastify'
import { pino } from 'pino'
import { respcast } from '../../../dist/server/embed.js'
import { moderate } from './moderation.mjs'

const [file, port] = process.argv.slice(2)
const app = fastify()
await app.register(respcast, { file, log: pino() })
app.respcast.onPublish('room:*', moderate)
process.once('SIGTERM', () => void app.close())
await app.listen({ port: Number(port), host: '127.0.0.1' })
