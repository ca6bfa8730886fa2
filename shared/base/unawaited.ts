/** A promise that knows whether it is used. `await` calls the `then` of a subclass. */
class Observed<Value> extends Promise<Value> {
  isUsed = false

  // oxlint-disable-next-line unicorn/no-thenable -- It is a promise.
  override then<Fulfilled = Value, Rejected = never>(
    onFulfilled?: ((value: Value) => Fulfilled | PromiseLike<Fulfilled>) | null,
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    this.isUsed = true
    return super.then(onFulfilled, onRejected)
  }
}

/** Reports a rejection that the caller ignores, which would otherwise end a Node.js process. */
export function reportUnawaited<Value>(
  result: Promise<Value>,
  report: (error: unknown) => void,
): Promise<Value> {
  const observed: Observed<Value> = new Observed((resolve, reject) => {
    result.then(resolve, (error: unknown) => {
      reject(error)
      if (observed.isUsed) return
      // The `then` of an `await` comes one microtask after the call.
      observed.catch(() => observed.isUsed || report(error))
      observed.isUsed = false
    })
  })
  return observed
}
