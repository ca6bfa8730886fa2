// An application with the plugin. A second listener stands in for the admin port, and calls the methods of `app.respcast`.
import fastify from 'fastify'
import { respcast } from 'respcast'

const [file, httpPort, controlPort] = process.argv.slice(2)
const app = fastify()
await app.register(respcast, { file, directives: { 'admin-port': 0 } })
await app.listen({ host: '127.0.0.1', port: Number(httpPort) })

const control = fastify()
control.get('/readyz', () => app.respcast.publish('ready', ''))
control.post('/:method', ({ params, body }) => app.respcast[params.method](...body))
await control.listen({ host: '127.0.0.1', port: Number(controlPort) })

process.on('SIGTERM', () => void Promise.all([app.close(), control.close()]))
