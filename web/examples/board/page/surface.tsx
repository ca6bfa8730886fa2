import { useRef, useState, type KeyboardEvent, type PointerEvent } from 'react'
import type { Card, Point } from '../schemas.ts'
import { usePointers } from './use-pointers.ts'

const STEPS: Record<string, Point> = {
  ArrowLeft: { x: -11, y: 0 },
  ArrowRight: { x: 11, y: 0 },
  ArrowUp: { x: 0, y: -10 },
  ArrowDown: { x: 0, y: 10 },
}

const clamp = (percent: number, margin = 0) =>
  Number(Math.min(Math.max(percent, margin), 100 - margin).toFixed(2))
// A card's position is its center.
const add = (a: Point, b: Point) => ({ x: clamp(a.x + b.x, 14), y: clamp(a.y + b.y, 8) })
const hueOf = (text: string) =>
  text.split('').reduce((hue, letter) => (hue * 31 + letter.charCodeAt(0)) % 360, 0)
const styleOf = ({ x, y }: Point, text: string) => ({
  // Unlike `left` and `top`, this needs no layout or paint.
  translate: `${x}cqw ${y}cqh`,
  '--hue': hueOf(text),
})
const nameOf = (user: string) => (user.startsWith('guest~') ? `Guest ${user.slice(-3)}` : user)

interface Props {
  id: string
  cards: Card[]
  /** Those of `cards` that are not stored yet. */
  unsent: Card[]
  save: (card: Card) => Promise<void>
}

/** Draws the cards and cursors. A drag is only a preview: a card changes when its drop is stored. */
export function Surface({ id, cards, unsent, save }: Props) {
  const { peers, share } = usePointers(id)
  const [held, setHeld] = useState<Card | null>(null)
  const grip = useRef<{ id: string; offset: Point; moved?: Card }>(null)
  const surface = useRef<HTMLElement>(null)

  function cursorOf({ clientX, clientY }: PointerEvent): Point {
    const { x, y, width, height } = surface.current!.getBoundingClientRect()
    return { x: clamp(((clientX - x) / width) * 100), y: clamp(((clientY - y) / height) * 100) }
  }

  function grab(event: PointerEvent, card: Card) {
    if (held || unsent.includes(card) || event.button !== 0) return
    const { x, y } = cursorOf(event)
    grip.current = { id: card.id, offset: { x: card.x - x, y: card.y - y } }
    event.currentTarget.setPointerCapture(event.pointerId)
  }

  function move(event: PointerEvent) {
    const cursor = cursorOf(event)
    const card = cards.find((each) => each.id === grip.current?.id)
    if (!card || !grip.current) return share({ cursor })
    const moved = { ...card, ...add(cursor, grip.current.offset) }
    grip.current.moved = moved
    setHeld(moved)
    share({ cursor, held: moved })
  }

  // The card stays held until it is stored, so that it does not jump back meanwhile.
  async function drop(card: Card | null = null) {
    grip.current = null
    setHeld(card)
    if (card) await save(card)
    setHeld(null)
    share({ held: null })
  }

  function nudge({ key }: KeyboardEvent, card: Card) {
    const step = STEPS[key]
    if (step && !held && !unsent.includes(card)) void drop({ ...card, ...add(card, step) })
  }

  function previewOf(card: Card) {
    if (held?.id === card.id) return held
    // A drag of an older version is over, even if its events are still arriving.
    const drags = [...peers.values()].map((peer) => peer.held)
    return drags.find((drag) => drag?.id === card.id && drag.version === card.version)
  }

  return (
    <main
      ref={surface}
      onPointerMove={move}
      onPointerUp={() => grip.current && void drop(grip.current.moved)}
      onPointerCancel={() => grip.current && void drop()}
      onPointerLeave={() => share({ cursor: null })}
    >
      <h2>To do</h2>
      <h2>Doing</h2>
      <h2>Done</h2>
      {cards.map((card) => (
        <button
          key={card.id}
          className={previewOf(card) ? 'card held' : 'card'}
          style={styleOf(previewOf(card) ?? card, card.text)}
          aria-busy={unsent.includes(card)}
          onPointerDown={(event) => grab(event, card)}
          onKeyDown={(event) => nudge(event, card)}
        >
          {card.text}
        </button>
      ))}
      {[...peers].map(
        ([tab, { cursor, user }]) =>
          cursor && (
            <span key={tab} className="cursor" style={styleOf(cursor, user)}>
              {nameOf(user)}
            </span>
          ),
      )}
    </main>
  )
}
