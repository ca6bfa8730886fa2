import { createPublicKey, X509Certificate } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { MIN_SECRET_BYTES } from '../../../../shared/token/secret.ts'
import { withoutLineEnd } from '../../../../shared/token/secret.ts'
import type { Clock } from '../../../foundation/base/clock.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { lastGood } from '../../../foundation/base/last-good.ts'
import { normalizePem } from '../../../foundation/base/pem.ts'
import { PeriodicJob } from '../../../foundation/base/periodic-job.ts'
import { toUtf8 } from '../../../foundation/base/text-encoding.ts'
import { fetchKeySet } from './discovery.ts'
import { issuerDirective, pinnedAlgorithms } from './issuer.ts'
import type { Issuer, PreviousSecret } from './issuer.ts'
import { JwksCache } from './jwks-cache.ts'
import type { CacheTimes } from './jwks-cache.ts'
import { fetchText } from './key-fetch.ts'
import type { Fetch } from './key-fetch.ts'
import { algorithmsOf, MAX_JWKS_BYTES, publicKey, secretKey } from './keys.ts'
import type { KeyNames, VerificationKey } from './keys.ts'
import type { KeySet, KeySetListener } from './key-set-types.ts'

/** Time for one request of a key set URL, first byte to last. */
const FETCH_TIMEOUT_MS = 5000

/** Longest time between two checks of a previous secret's expiry, because the wall clock may jump past it. */
const EXPIRY_CHECK_MS = 10_000

/**
 * Builds the key set of an issuer. Files with a secret or a PEM key are read at once; a key set file is read at
 * `start`, again every few minutes, and when a token names a key that it does not hold.
 *
 * @param options `times`: of sets that are loaded again, from files and URLs.
 * @throws RespcastError `ERR_CONFIG` if a file cannot be read, or holds no fitting key.
 */
export function createKeySet(
  issuer: Issuer,
  options: {
    readonly clock: Clock
    readonly fetch: Fetch
    readonly listener: KeySetListener
    readonly times?: CacheTimes | undefined
  },
): KeySet {
  const { clock, fetch, listener, times } = options
  const source = issuer.keys
  const file = (path: string, name: string = source.kind): KeyFile => ({
    directive: issuerDirective(issuer, name),
    path,
  })
  const secretKeys = (secret: Uint8Array, previous: PreviousSecret | undefined): KeySet => {
    if (previous === undefined) return new FixedKeySet(secretKey(secret), clock, listener)
    const { validUntilMs } = previous
    const old =
      'path' in previous
        ? readSecretFile(file(previous.path, 'previous-secret-file'))
        : previous.secret
    const predecessor = { key: secretKey(old), validUntilMs }
    return new FixedKeySet(secretKey(secret), clock, listener, predecessor)
  }
  switch (source.kind) {
    case 'secret':
      return secretKeys(source.secret, source.previous)
    case 'secret-file':
      return secretKeys(readSecretFile(file(source.path)), source.previous)
    case 'public-key-file': {
      const key = readPublicKey(file(source.path), pinnedAlgorithms(issuer))
      return new FixedKeySet(key, clock, listener)
    }
    case 'jwks-file': {
      const jwksFile = file(source.path)
      const fileSource = {
        load: () => readBounded(source.path),
        loadNow: () =>
          toUtf8(readKeyFile(jwksFile, MAX_JWKS_BYTES), nameOf(jwksFile)).toString('utf8'),
        unusable: (problem: string, cause?: unknown) => unusable(jwksFile, problem, cause),
      }
      return new JwksCache(fileSource, clock, listener, times)
    }
    case 'jwks-url': {
      const bounds = { timeoutMs: FETCH_TIMEOUT_MS, maxBytes: MAX_JWKS_BYTES }
      const caFile = source.caFile === undefined ? undefined : file(source.caFile, 'jwks-ca-file')
      const readCa =
        caFile &&
        lastGood(
          () => readCertificates(caFile),
          (message) => listener.failed?.(message),
        )
      // Read now to report a bad file at startup, and for each request to follow a renewed CA.
      readCa?.()
      const request: Fetch = readCa ? (url, init) => fetch(url, { ...init, ca: readCa() }) : fetch
      const load = (): Promise<string> =>
        fetchKeySet(source.url, issuer.iss, (url) => fetchText(request, url, bounds, clock))
      return new JwksCache({ load }, clock, listener, times)
    }
  }
}

/** Validates the CA file of an issuer whose key set outlasts a reload. @throws RespcastError `ERR_CONFIG` */
export function checkCaFile(issuer: Issuer): void {
  const { keys } = issuer
  if (keys.kind !== 'jwks-url' || keys.caFile === undefined) return
  readCertificates({ directive: issuerDirective(issuer, 'jwks-ca-file'), path: keys.caFile })
}

/** One key that never changes, and for a while its predecessor. A `kid` means nothing here. */
class FixedKeySet implements KeySet {
  readonly outage = undefined
  readonly #current: VerificationKey
  readonly #clock: Clock
  readonly #listener: KeySetListener
  readonly #previous: { readonly key: VerificationKey; readonly validUntilMs: number } | undefined
  #expiry: PeriodicJob | undefined

  constructor(
    current: VerificationKey,
    clock: Clock,
    listener: KeySetListener,
    previous?: { readonly key: VerificationKey; readonly validUntilMs: number },
  ) {
    this.#current = current
    this.#clock = clock
    this.#listener = listener
    this.#previous = previous
  }

  start(): Promise<void> {
    this.startNow()
    return Promise.resolve()
  }

  /** Starts the timer that reports the end of the predecessor. */
  startNow(): void {
    const previous = this.#previous
    this.#expiry?.cancel()
    if (previous === undefined) return
    const leftMs = (): number => previous.validUntilMs - this.#clock.wallMs()
    let hasEnded = leftMs() <= 0
    this.#expiry = new PeriodicJob(
      this.#clock,
      () => {
        hasEnded = leftMs() <= 0
        if (hasEnded) this.#listener.removed?.([previous.key.id])
      },
      () => (hasEnded ? undefined : Math.min(leftMs(), EXPIRY_CHECK_MS)),
    )
    this.#expiry.schedule()
  }

  /** All keys are known from the beginning. */
  inherit(): void {}

  stop(): void {
    this.#expiry?.cancel()
  }

  ids(): readonly string[] {
    return this.#valid().map((key) => key.id)
  }

  thumbprints(): readonly string[] {
    return this.#valid().map((key) => key.names.thumbprint)
  }

  names(): readonly KeyNames[] {
    const previous = this.#previous
    return previous ? [this.#current.names, previous.key.names] : [this.#current.names]
  }

  holds(keyId: string): boolean {
    return this.#valid().some((key) => key.id === keyId)
  }

  candidates(algorithm: string): readonly VerificationKey[] {
    return this.#valid().filter((key) => key.algorithms.includes(algorithm))
  }

  #valid(): readonly VerificationKey[] {
    const previous = this.#previous
    return previous === undefined || this.#clock.wallMs() >= previous.validUntilMs
      ? [this.#current]
      : [this.#current, previous.key]
  }
}

/** A file with a key, and the directive that names it. */
interface KeyFile {
  readonly directive: string
  readonly path: string
}

function nameOf({ directive, path }: KeyFile): string {
  return `${directive} ${path}`
}

function unusable(file: KeyFile, problem: string, cause?: unknown): RespcastError {
  return new RespcastError('ERR_CONFIG', `${nameOf(file)}: ${problem}`, {
    cause,
    directives: [file.directive],
  })
}

function readKeyFile(file: KeyFile, maxBytes = Number.POSITIVE_INFINITY): Buffer {
  const { path } = file
  try {
    if (statSync(path).size <= maxBytes) return readFileSync(path)
  } catch (cause) {
    throw unusable(file, unreadable(cause), cause)
  }
  throw unusable(file, tooLong(maxBytes))
}

function unreadable(cause: unknown): string {
  const reason = cause instanceof Error ? cause.message : String(cause)
  return `cannot be read: ${reason}. Check the path and the file permissions.`
}

function tooLong(maxBytes: number): string {
  return `is longer than ${maxBytes} bytes`
}

/**
 * Reads a secret, without the line end behind it.
 *
 * @throws RespcastError `ERR_CONFIG` names the directive: the file cannot be read, or its secret is too short.
 */
export function readSecretFile(file: KeyFile): Uint8Array {
  const secret = withoutLineEnd(readKeyFile(file))
  if (secret.length < MIN_SECRET_BYTES) {
    throw unusable(
      file,
      `the secret must be at least ${MIN_SECRET_BYTES} bytes; it has ${secret.length}`,
    )
  }
  return Uint8Array.prototype.slice.call(secret)
}

function readPublicKey(file: KeyFile, algorithms: readonly string[]): VerificationKey {
  const pem = normalizePem(readKeyFile(file), nameOf(file))
  const fail = (text: string): never => {
    throw unusable(file, text)
  }
  if (pem.includes('PRIVATE KEY-----')) fail('contains a private key; provide only the public key')
  let key
  try {
    key = createPublicKey(pem)
  } catch {
    const hint = pem.includes('-----BEGIN ')
      ? ''
      : ': the -----BEGIN PUBLIC KEY----- line is missing'
    return fail(`does not contain a PEM public key${hint}`)
  }
  const able = algorithmsOf(key)
  const usable = algorithms.filter((name) => able.includes(name))
  if (usable.length === 0) {
    const can = able.length === 0 ? 'no supported algorithm' : able.join(', ')
    return fail(`contains a key for ${can}, not for ${algorithms.join(', ')}`)
  }
  return publicKey(key, undefined, usable)
}

function readCertificates(file: KeyFile): string {
  const pem = normalizePem(readKeyFile(file), nameOf(file)).toString('latin1')
  try {
    // TLS ignores text that is not a certificate, and would then trust no server.
    // oxlint-disable-next-line no-new -- The constructor validates.
    new X509Certificate(pem)
  } catch {
    throw unusable(file, 'does not contain a PEM certificate')
  }
  return pem
}

async function readBounded(path: string): Promise<string> {
  // Without a cause: its text would be reported twice.
  const fail = (cause: unknown): never => {
    throw new Error(unreadable(cause))
  }
  const file = await open(path, 'r').catch(fail)
  try {
    const { size } = await file.stat()
    if (size > MAX_JWKS_BYTES) throw new Error(tooLong(MAX_JWKS_BYTES))
    return toUtf8(await file.readFile().catch(fail), path).toString('utf8')
  } finally {
    await file.close()
  }
}
