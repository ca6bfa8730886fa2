import { BackendError } from 'respcast/backend'

const error = await respcast.history('room:7').catch((failure: unknown) => failure)
if (error instanceof BackendError) console.log(error.causeCode, error.retry) // NOHISTORY false
