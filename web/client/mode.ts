/** The behavior that `appDefaults` and `authorize` select. */
export interface Mode {
  /** The token may be another tab's. */
  readonly share?: 'tabs' | undefined
  /** A relative URL is the server's base. */
  readonly isUrlBase?: boolean
  /** A denied subscription stays, for a later token. */
  readonly keepsDenied?: boolean
  /** Tokens follow the page's channels: a denied subscription or publish gets a new one, and a failed renewal keeps the old one. */
  readonly renewsForChannels?: boolean
  /** A new token restarts a login that is in flight, whose token may lack channels. */
  readonly restartsForToken?: boolean
  /** Also asks before the first publish to a channel, and after an outage. An identity provider would only grant the same again. */
  readonly asksAhead?: boolean
  /** The same token again makes a denial final: it comes from a cache. A route's next one would be newer. */
  readonly acceptsRepeat?: boolean
  /** A sign-out ends a live connection too. With a `token` function, the token stays in use until it expires. */
  readonly stopsWhenSignedOut?: boolean
  /** Only a call of the application may change the user. */
  readonly keepsUser?: boolean
  /** Repeated rejections by the token route count as the end of the session. This ends promises and waiting messages. */
  readonly infersSessionEnd?: boolean
  /** Mistakes are explained as for declared channels. */
  readonly expectsDeclared?: boolean
  /** A rejected token is printed even if the page listens to `state`. */
  readonly printsRejection?: boolean
}
