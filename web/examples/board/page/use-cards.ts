import { useEffect, useEffectEvent, useReducer, useState } from 'react'
import { useRespcast, useSubscription } from 'respcast/react'
import { useUnsent } from '../../common/page/use-unsent.ts'
import type { Card } from '../schemas.ts'
import { loadBoard, saveCard, user } from './api.ts'

/** The response to a drop can race an event or a reload, so the higher version wins. */
function newest(cards: Map<string, Card>, arrived: Card[]): Map<string, Card> {
  const next = new Map(cards)
  for (const card of arrived)
    if (card.version > (next.get(card.id)?.version ?? 0)) next.set(card.id, card)
  return next
}

/** Keeps a board's cards equal to the database. */
export function useCards(id: string) {
  const { socketId } = useRespcast()
  const [cards, merge] = useReducer(newest, new Map<string, Card>())
  const [shareKey, setShareKey] = useState<string>()
  const [failure, setFailure] = useState<string>()
  const unsent = useUnsent<Card>(`${id}:${user}`)

  const { status, error } = useSubscription(`board:${id}:cards`, {
    on: { cardSaved: (card) => merge([card]) },
    // Events wait for this load, and the client repeats it if it fails.
    async onStale() {
      const board = await loadBoard(id)
      merge(board.cards)
      setShareKey(board.shareKey)
    },
  })

  // `except` skips this tab, so only the response tells it what was stored.
  async function send(card: Card) {
    try {
      merge([await saveCard(id, card, socketId)])
    } catch (cause) {
      setFailure(`“${card.text}” was not saved. ${(cause as Error).message}`)
    }
    unsent.remove(card)
  }

  function save(card: Card) {
    setFailure(undefined)
    unsent.add(card)
    return send(card)
  }

  // A repeat is harmless, so the changes from before a reload are sent again.
  const resend = useEffectEvent(() => Promise.all(unsent.items.map(send)))
  useEffect(() => void resend(), [])

  const shown = new Map(cards)
  for (const card of unsent.items) shown.set(card.id, card)
  // The same order on every page, so that cards overlap in the same way.
  const sorted = [...shown.values()].toSorted((a, b) => (a.id < b.id ? -1 : 1))
  return { cards: sorted, unsent: unsent.items, save, shareKey, status, error: error ?? failure }
}
