import { describe, expect, test } from 'vitest'
import { RespcastError } from '../../../server/foundation/base/errors.ts'
import { explainListen } from '../../../server/host/server.ts'
import { startServer } from '../../support/server.ts'

const systemError = (code: string): Error => Object.assign(new Error(code), { code })

describe('A listener that cannot be opened is explained', () => {
  test.each([
    [
      'EADDRINUSE',
      'http-port: cannot listen on 127.0.0.1:8080: EADDRINUSE. The address is already in use. Choose another port with ' +
        '--http-port <port>, or 0 to disable this listener.',
    ],
    [
      'EACCES',
      'http-port: cannot listen on 127.0.0.1:8080: EACCES. Permission denied. Choose a port above 1023: ' +
        '--http-port <port>.',
    ],
    [
      'EADDRNOTAVAIL',
      'http-port: cannot listen on 127.0.0.1:8080: EADDRNOTAVAIL. Check http-port and its bind address.',
    ],
  ])('by %s', (code, message) => {
    const error = explainListen(systemError(code), 'http-port', '127.0.0.1:8080')
    expect(error).toBeInstanceOf(RespcastError)
    expect(error).toMatchObject({ code: 'ERR_LISTEN', message })
  })

  test('in the words of a RESP listener, which names its address itself', () => {
    const cause = systemError('EADDRINUSE')
    const error = new RespcastError('ERR_LISTEN', 'cannot listen on [::1]:6380: EADDRINUSE', {
      cause,
    })
    expect(explainListen(error, 'port')).toMatchObject({
      message:
        'port: cannot listen on [::1]:6380: EADDRINUSE. The address is already in use. Choose another port with --port <port>, ' +
        'or 0 to disable this listener.',
    })
  })

  test('but not an error that is not of the system', () => {
    const error = new Error('bug')
    expect(explainListen(error, 'port')).toBe(error)
  })
})

describe('A gateway that has started', () => {
  test('knows where its listeners are, by the ports that it got', async () => {
    const server = await startServer()
    const { port, httpPort, adminPort } = server
    try {
      expect(server.core.node.addresses).toEqual({
        resp: `127.0.0.1:${port}`,
        http: `127.0.0.1:${httpPort}`,
        admin: `127.0.0.1:${adminPort}`,
      })
    } finally {
      await server.stop()
    }
  })
})
