import { expect, test } from 'vitest'
import { opener } from '../../../support/wire/opened.ts'
import type { Directives } from '../../../support/core/settings.ts'

const open = opener()

test.each<[Directives, number]>([
  [{ 'http-playground': 'yes' }, 200],
  [{}, 404],
])('with %j the playground answers %i, and the other routes stay', async (directives, status) => {
  const { url, adminPort } = await open.server({ directives })
  const urls = ['/', '/index.html', '/client/client.js', '/client/stream.js', '/openapi.json'].map(
    (path) => url + path,
  )
  const statuses = [...urls, `http://127.0.0.1:${adminPort}/`].map(async (each) => {
    const response = await fetch(each)
    await response.arrayBuffer()
    return response.status
  })
  expect(await Promise.all(statuses)).toEqual([status, status, 200, 200, 200, 200])
})
