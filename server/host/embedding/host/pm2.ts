const failures = new WeakSet<object>()

function onUnhandled(reason: unknown): void {
  // If it is the only listener, it must not hide other rejections.
  if (failures.has(Object(reason)) || process.listenerCount('unhandledRejection') === 1)
    throw reason
}

/**
 * Rethrows the error of a failed start. pm2 only logs an unhandled rejection, and would keep a half-started application online. If the
 * application does not handle this one, it ends the process, as it does under plain Node.js.
 */
export function failStart(error: unknown): never {
  if (process.env['pm_id'] !== undefined) {
    failures.add(Object(error))
    process.off('unhandledRejection', onUnhandled).on('unhandledRejection', onUnhandled)
  }
  throw error
}
