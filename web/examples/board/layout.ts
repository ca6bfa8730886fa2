import type { Point } from './schemas.ts'

// The size of a card in style.css.
const [WIDTH, HEIGHT] = [28, 16]

/** The places for a new card, column by column. */
const PLACES = [17, 50, 83].flatMap((x) =>
  Array.from({ length: 71 }, (_, at) => ({ x, y: 20 + at })),
)

/** Finds the first place where a new card covers no other. */
export function freePlace(cards: Point[]): Point | undefined {
  return PLACES.find(({ x, y }) =>
    cards.every((card) => Math.abs(card.x - x) > WIDTH || Math.abs(card.y - y) > HEIGHT),
  )
}
