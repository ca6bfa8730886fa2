import { useEffect, useState } from 'react'

const warn = (event: Event) => event.preventDefault()

/** Lists what the server has not confirmed. The list survives a reload, and the browser warns before the tab is left. */
export function useUnsent<Item>(name: string) {
  const key = `unsent:${name}`
  const [items, setItems] = useState<Item[]>(() => JSON.parse(sessionStorage.getItem(key) ?? '[]'))

  useEffect(() => {
    sessionStorage.setItem(key, JSON.stringify(items))
    if (items.length === 0) return
    addEventListener('beforeunload', warn)
    return () => removeEventListener('beforeunload', warn)
  }, [key, items])

  return {
    items,
    add: (item: Item) => setItems((all) => [...all, item]),
    remove: (item: Item) => setItems((all) => all.filter((each) => each !== item)),
  }
}
