import { z } from 'zod'

// Positions are percentages of the board, so that they fit every screen.
const Point = z.object({ x: z.number().min(0).max(100), y: z.number().min(0).max(100) })
export type Point = z.infer<typeof Point>

/** A card's position. The version counts the stored changes, so a new card has 0. */
const Placement = Point.extend({ id: z.uuid(), version: z.int().min(0) })

export const Card = Placement.extend({ text: z.string().trim().min(1).max(60) })
export type Card = z.infer<typeof Card>

/** A tab's cursor and the card that it holds. Each message has both, so any can be skipped. */
export const Pointer = z.object({ cursor: Point.nullable(), held: Placement.nullable() })
export type Pointer = z.infer<typeof Pointer>
