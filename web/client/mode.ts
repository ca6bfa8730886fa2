/**
 * - `token`: the URL is the WebSocket's, payloads are bytes, and a denial is final.
 * - `appDefaults`: the URL is a base, payloads are JSON, and a denied channel stays for a later token, which a `token` function is asked for.
 * - `authorize`: the same with a token route. It knows the session, and its next token may grant other channels.
 */
export type Mode = 'token' | 'appDefaults' | 'authorize'
