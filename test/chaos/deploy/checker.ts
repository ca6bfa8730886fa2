import { comparePositions } from '../../../shared/protocol/position-text.ts'
import { check as checkPublished, type Published } from '../publish/checker.ts'
import { APPROVED } from './moderation.mjs'

/** A message of the room or, without a payload, a gap that ends at the position. */
export interface Seen {
  readonly position: string
  readonly payload?: string
}

/** A page or a worker that read the room from its start. */
export interface Reader {
  readonly name: string
  readonly seen: readonly Seen[]
}

/** One reading of a stream of the numbers below `length`. */
export interface Answer {
  readonly name: string
  readonly length: number
  readonly chunks: readonly unknown[]
  /** `end`, the reader's error code, or the producer's error. */
  readonly outcome: string
}

/** A broken guarantee. */
export interface Violation {
  readonly guarantee: string
  readonly detail: string
}

/** Returns the first part of a position. */
export function epochOf(position: string): string {
  return position.slice(0, position.indexOf('-'))
}

/** Checks what the readers of the room got. @param mayLose The run had a crash or a restore. */
export function* checkChat(
  published: readonly Published[],
  readers: readonly Reader[],
  mayLose: boolean,
): Generator<Violation> {
  const payloads = new Map<string, string>()
  for (const { position, payload } of readers.flatMap(({ seen }) => seen)) {
    if (payload === undefined) continue
    if (!payload.startsWith(APPROVED)) yield { guarantee: 'moderated', detail: payload }
    if ((payloads.get(position) ?? payload) !== payload)
      yield { guarantee: 'a position names one message', detail: position }
    payloads.set(position, payload)
  }
  const positions = [...payloads.keys()].sort(comparePositions)
  const approved = published.map((message) => ({ ...message, payload: APPROVED + message.payload }))
  // A crash loses the publish ids, so a retry may repeat a message in the next epoch.
  for (const epoch of new Set(positions.map(epochOf))) {
    const arrived = positions.filter((position) => epochOf(position) === epoch)
    for (const { guarantee, payload } of checkPublished(
      approved,
      arrived.map((position) => payloads.get(position) as string),
    ))
      if (guarantee !== 'resolved messages arrive') yield { guarantee, detail: payload }
  }
  for (const reader of readers) {
    yield* checkPositions(reader, positions)
    yield* checkAcknowledged(reader, approved)
    yield* checkGaps(reader, mayLose)
  }
}

/** Between gaps, a reader gets exactly the messages that any reader got. */
function* checkPositions(
  { name, seen }: Reader,
  positions: readonly string[],
): Generator<Violation> {
  const indexes = new Map(positions.map((position, index) => [position, index]))
  let next = 0
  const lost = () => ({ guarantee: 'no silent loss', detail: `${name}: ${positions[next]}` })
  for (const { position, payload } of seen) {
    if (payload === undefined) {
      while (next < positions.length && comparePositions(positions[next], position) <= 0) next++
      continue
    }
    const index = indexes.get(position) as number
    if (index < next) yield { guarantee: 'positions rise', detail: `${name}: ${position}` }
    if (index > next) yield lost()
    next = Math.max(next, index + 1)
  }
  if (next < positions.length) yield lost()
}

/** A message that no reader got has no known position. Its gap must lie between its publisher's previous and next message. */
function* checkAcknowledged(
  { name, seen }: Reader,
  published: readonly Published[],
): Generator<Violation> {
  const gapsBefore = new Map<string, number>()
  let gaps = 0
  for (const { payload } of seen) {
    if (payload === undefined) gaps++
    else if (!gapsBefore.has(payload)) gapsBefore.set(payload, gaps)
  }
  for (const publisher of new Set(published.map((message) => message.publisher))) {
    const own = published.filter(
      (each) => each.publisher === publisher && each.outcome === 'resolved',
    )
    const counts = own.map(({ payload }) => gapsBefore.get(payload))
    let before = 0
    for (const [at, count] of counts.entries()) {
      if (count !== undefined) before = count
      else if ((counts.slice(at).find((later) => later !== undefined) ?? gaps) === before)
        yield { guarantee: 'no silent loss', detail: `${name}: ${own[at].payload}` }
    }
  }
}

/** Nothing expires in a run, so only the new epoch after a crash justifies a gap. */
function* checkGaps({ name, seen }: Reader, mayLose: boolean): Generator<Violation> {
  for (const [at, { position, payload }] of seen.entries()) {
    if (payload !== undefined) continue
    const held = epochOf(seen[at - 1]?.position ?? '0-0')
    const isNewEpoch = held !== epochOf(position)
    if (!isNewEpoch || !mayLose)
      yield { guarantee: 'no needless gap', detail: `${name}: ${position}` }
  }
}

/** Checks that an answer is whole or, if frames may be lost, a prefix with the error for that. */
export function* checkAnswer(
  { name, length, chunks, outcome }: Answer,
  mayBeLost: boolean,
): Generator<Violation> {
  const isEnded =
    outcome === 'end'
      ? chunks.length === length
      : mayBeLost && /^ERR_STREAM_(GAP|EXPIRED)$/.test(outcome)
  if (!isEnded || chunks.some((chunk, at) => chunk !== at))
    yield {
      guarantee: 'whole answers',
      detail: `${name}: ${chunks.length} of ${length} chunks, ${outcome}`,
    }
}
