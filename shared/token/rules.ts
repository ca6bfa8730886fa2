/** The format in which tokens of an issuer claim their grants, see `readGrants`. */
export type ClaimsFormat =
  /** An object of its own, under the name or dotted path `claim` of the issuer. */
  | { readonly kind: 'respcast' }
  /** Scopes with prefixes in one string, for this server those that begin with `prefix`. */
  | { readonly kind: 'scope'; readonly claim: string; readonly prefix: string }
  /** RFC 9396. */
  | { readonly kind: 'authorization-details' }
  /** A list of groups, some of which stand for roles (byte strings). */
  | {
      readonly kind: 'groups'
      readonly claim: string
      readonly roles: ReadonlyMap<string, readonly string[]>
    }

/** A claim that every token of an issuer must have. */
export interface RequiredClaim {
  /** Name or dotted path. */
  readonly claim: string
  /** The claim must match one of these. If there are none, any value but null passes. */
  readonly values: readonly string[]
}

/** The settings of an issuer that apply to the claims of its tokens. */
export interface PayloadRules {
  /** A token must be meant for one of these (`aud`). */
  readonly audience: readonly string[]
  /** Name or dotted path of the claim that holds the audience, if that is not `aud`. */
  readonly audienceClaim?: string | undefined
  /** Name or dotted path of the claim that identifies the user, if that is not `sub`. */
  readonly subjectClaim?: string | undefined
  readonly requiredClaims?: readonly RequiredClaim[] | undefined
  /** Name or dotted path of the claim that holds the grants. */
  readonly claim: string
  readonly format: ClaimsFormat
  /** Roles that all its tokens have (byte strings, without `role:`). */
  readonly defaultRoles?: readonly string[] | undefined
  /** Tolerance for `nbf` and `iat`; never for `exp`. */
  readonly leewaySeconds: number
  /** Longest accepted `exp - iat`. */
  readonly maxLifetimeSeconds: number
}
