// A stand-in for your database: one JSON file.
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePlace } from './layout.ts'
import type { Card } from './schemas.ts'

export interface Board {
  id: string
  members: string[]
  shareKey: string
  cards: Card[]
}

const MAX_CARDS = 100
const FILE = process.env.BOARD_FILE ?? join(tmpdir(), 'respcast-board.json')
const FIRST_CARDS = [
  { text: 'Write the release notes', x: 17, y: 20 },
  { text: 'Record a demo', x: 17, y: 37 },
  { text: 'Invite beta testers', x: 50, y: 20 },
  { text: 'Choose a name', x: 83, y: 20 },
].map((card) => ({ ...card, id: randomUUID(), version: 1 }))

const boards: Board[] = existsSync(FILE)
  ? JSON.parse(readFileSync(FILE, 'utf8'))
  : [{ id: 'launch', members: ['ann', 'bob'], shareKey: randomUUID(), cards: FIRST_CARDS }]
save()

function save(): void {
  writeFileSync(`${FILE}.new`, JSON.stringify(boards), { mode: 0o600 })
  renameSync(`${FILE}.new`, FILE)
}

const find = (id: string) => boards.find((board) => board.id === id)

export const db = {
  board: async (id: string) => find(id),

  async mayOpen(id: string, user: string | null, shareKey: string | undefined) {
    const board = find(id)
    if (!board) return false
    // A request without a key must not match a board without one.
    if (shareKey && shareKey === board.shareKey) return true
    return user !== null && board.members.includes(user)
  },

  /**
   * Stores a card unless its version is outdated, as `UPDATE … WHERE version = $1` does.
   * Returns the stored card in both cases, or nothing if the board is full.
   */
  async saveCard(id: string, card: Card) {
    const cards = find(id)?.cards
    const stored = cards?.find((each) => each.id === card.id)
    if (stored && stored.version !== card.version) return { card: stored, isChanged: false }
    if (!cards || (!stored && cards.length >= MAX_CARDS)) return undefined
    // Two pages can choose the same place for their new cards, so it is decided here.
    const place = stored ? card : freePlace(cards)
    if (!place) return undefined
    const next = { ...card, ...place, version: (stored?.version ?? 0) + 1 }
    cards[stored ? cards.indexOf(stored) : cards.length] = next
    save()
    return { card: next, isChanged: true }
  },
}
