/** A value that is valid but probably not what was meant. The text never repeats a value that may be a secret. */
export interface ValueWarning {
  readonly directive: string
  readonly text: string
}
