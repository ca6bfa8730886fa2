import { connect, SignedOutError } from 'respcast/client'

const client = connect('/respcast', {
  async authorize({ reason, signal, ...fields }) {
    const response = await fetch('/api/token', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(fields),
      signal,
    })

    if (response.status === 401) throw new SignedOutError('The session has ended')
    if (!response.ok) throw new Error(`The token route answered ${response.status}`)

    return response.text()
  },
})
