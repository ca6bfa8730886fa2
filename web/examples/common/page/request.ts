/** A failed request. Its message is a sentence for a person. */
export class RequestError extends Error {
  /** False after an outage, in which the backend may still have carried out the request. */
  isRejection = false
}

/** Calls the backend with JSON. The backend gives the reason for a status below 500 as `{ message }`. */
export async function request<Result>(
  method: string,
  path: string,
  headers: Record<string, string> = {},
  body?: object,
): Promise<Result> {
  const error = new RequestError(
    method === 'GET'
      ? 'The data could not be loaded.'
      : 'The server did not confirm this. Check the result, and try again.',
  )
  try {
    const response = await fetch(path, {
      method,
      headers: { ...headers, ...(body && { 'Content-Type': 'application/json' }) },
      body: JSON.stringify(body),
      cache: 'no-store',
      signal: AbortSignal.timeout(10_000),
    })
    if (response.ok) return await (response.status === 204 ? undefined : response.json())
    error.isRejection = response.status < 500
    if (error.isRejection) error.message = (await response.json()).message ?? error.message
  } catch (cause) {
    error.cause = cause
  }
  throw error
}
