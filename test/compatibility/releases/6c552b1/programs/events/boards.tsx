import { useSubscription } from 'respcast/react'
import { moveCard, reload } from './view.ts'

export function useBoards(ids: number[]) {
  const names = ids.map((id) => `board:${id}` as const)

  return useSubscription(names, {
    on: { cardMoved: (card) => moveCard(card) },
    onStale: (channel) => reload(channel),
  })
}
