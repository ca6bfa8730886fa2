import type { Eventually } from '../../../foundation/base/eventually.ts'
import type { KeyNames, UnusableKey, VerificationKey } from './keys.ts'

/** The keys of one issuer. */
export interface KeySet {
  /**
   * Loads the keys before the first token comes.
   *
   * @throws RespcastError `ERR_CONFIG` if a key file cannot be used. A URL that fails is tried again later instead.
   */
  start(): Promise<void>
  /**
   * As {@link start}, in this turn: files are read at once, and URLs are fetched in the background.
   *
   * @throws RespcastError `ERR_CONFIG` if a key file cannot be used.
   */
  startNow(): void
  /** Ids of the keys that are trusted now. */
  ids(): readonly string[]
  /** Thumbprints of the keys that are trusted now. */
  thumbprints(): readonly string[]
  /** Names of all keys that are held, those included that are no longer or not yet trusted. */
  names(): readonly KeyNames[]
  /** The reason why the last attempt to load keys failed: a key that is missing may exist. */
  readonly outage: string | undefined
  /** The entries that the last good load left out. */
  readonly unusable?: readonly UnusableKey[]
  /**
   * Takes over the sessions that keys of a predecessor admitted, until it is known which of them are in this set: then
   * {@link KeySetListener.removed} hears of the others. A set that is complete already takes over nothing.
   */
  inherit(keyIds: readonly string[]): void
  /** The keys that may verify a token of this header; may look for new keys first. Never rejects. */
  candidates(algorithm: string, kid: string | undefined): Eventually<readonly VerificationKey[]>
  /** Reports whether the key that once verified a token is still trusted. */
  holds(keyId: string): boolean
  stop(): void
}

/** Receives the changes of a key set. */
export interface KeySetListener {
  /** A load failed; the sentence is for the log. */
  failed?(detail: string): void
  /** A good set has a key that cannot be used. It is reported once, not at each refresh. */
  skipped?(problem: string): void
  /** Keys were loaded, and verify from now on. */
  loaded?(): void
  /** Keys were taken out; sessions that they admitted are to end. */
  removed?(keyIds: readonly string[]): void
}
