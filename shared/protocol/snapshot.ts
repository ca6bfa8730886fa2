/** The result of `respcast.snapshot`: the options with which `useChannel` continues from loaded state. */
export interface Snapshot<Value> {
  readonly from: string
  readonly initial: Value
}
