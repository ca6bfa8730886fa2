import { useState } from 'preact/hooks'
import { useSession } from './session.ts'

/**
 * State of a form that outlives its view. It stays in the memory of the page until the logout.
 *
 * @param key Unique for the field; every use of a key has the same type.
 */
export function useDraft<Value>(key: string, initial: Value): [Value, (value: Value) => void] {
  const { drafts } = useSession()
  const [, setEdits] = useState(0)
  const set = (value: Value): void => {
    drafts.set(key, value)
    setEdits((edits) => edits + 1)
  }
  return [drafts.has(key) ? (drafts.get(key) as Value) : initial, set]
}
