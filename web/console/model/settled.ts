import { useEffect, useState } from 'preact/hooks'

/** Pause in typing after which the gateways are asked. Milliseconds. */
const TYPING_MS = 120

/** Follows a text once it has stopped changing. */
export function useSettled(text: string): string {
  const [settled, setSettled] = useState(text)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_MS)
    return () => clearTimeout(timer)
  }, [text])
  return settled
}
