import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'

test('events that are not awaited wait for the request before them, and share the next', async () => {
  // A request that takes over a second lets the next one pass.
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => clock.mockRestore())
  const requests = []
  let answer
  const answered = new Promise((resolve) => (answer = resolve))
  const fetch = async (_url, { body }) => {
    const { messages = [JSON.parse(body)] } = JSON.parse(body)
    requests.push(messages.map(({ payload }) => JSON.parse(payload).data))
    await answered
    const results = messages.map(() => ({ receivers: 1 }))
    return Response.json({ receivers: results.length, ...(results.length > 1 && { results }) })
  }
  const { emit } = createBackend({ url: 'http://127.0.0.1', password: 'any', fetch })
  const counts = []
  for (const [channels, data] of [
    ['a', 1],
    [['a', 'b'], 2],
    ['a', 3],
  ]) {
    counts.push(emit(channels, 'moved', data))
    await sleep(15)
  }
  expect(requests).toEqual([[1]])
  answer()
  expect(await Promise.all(counts)).toEqual([1, 2, 1])
  expect(requests).toEqual([[1], [2, 2, 3]])
})
