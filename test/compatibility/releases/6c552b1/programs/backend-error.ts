import { BackendError } from 'respcast/backend'

try {
  await respcast.history('room:7')
} catch (error) {
  if (!(error instanceof BackendError)) throw error

  // For a channel without history, this prints: NOHISTORY false
  console.log(error.causeCode, error.retry)
}
