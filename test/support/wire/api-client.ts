import { onTestFinished } from 'vitest'
import { HttpClient } from './http-client.ts'

export const basic = (user: string, password: string) => ({
  authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
})

/** Posts operations over one connection, which closes after the test. A string or a buffer is sent as it is. */
export function apiClient(port: number, headers = {}) {
  const http = new HttpClient(port, headers)
  onTestFinished(() => http.close())
  const post = (name: string, input: unknown = {}, more = {}) => {
    const body = typeof input === 'string' || Buffer.isBuffer(input) ? input : JSON.stringify(input)
    return http.post(`/api/${name}`, body, more)
  }
  return Object.assign(post, { http })
}
