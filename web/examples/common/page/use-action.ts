import { useEffect, useState } from 'react'
import { useRespcast } from 'respcast/react'

/** Runs a person's actions, and keeps the last failure as a sentence. */
export function useAction() {
  const client = useRespcast()
  const [problem, setProblem] = useState<string>()
  const [running] = useState(() => new Set<string>())
  const [keys] = useState(() => new Map<string, string>())

  // After a reconnect, the page loads its data again, which shows what has happened.
  useEffect(
    () =>
      client.on('state', ({ status }) => {
        if (status !== 'online') return
        setProblem(undefined)
        keys.clear()
      }),
    [client, keys],
  )

  /** Ignores an action that is still running. A retry of a failed one gets the same `key`, by which the backend knows it. */
  async function run(name: string, action: (key: string) => Promise<unknown>) {
    if (running.has(name)) return
    const key = keys.get(name) ?? crypto.randomUUID()
    keys.set(name, key)
    running.add(name)
    setProblem(undefined)
    try {
      await action(key)
      keys.delete(name)
    } catch (error) {
      setProblem((error as Error).message)
    } finally {
      running.delete(name)
    }
  }

  return { run, problem }
}
