import { connect } from 'respcast/client'
import type { channels } from './channels.ts'
import { moveCard, reload, removeCard, showCursor } from './view.ts'

const client = connect<typeof channels>('/respcast', { authorize: '/api/token' })

client.subscribe('board:7', {
  on: {
    cardMoved: (card) => moveCard(card),
    cardDeleted: ({ id }) => removeCard(id),
  },
  onStale: () => reload('board:7'),
})
