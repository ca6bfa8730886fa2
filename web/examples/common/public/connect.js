import { connect } from 'respcast/client'

const LABELS = { online: 'Live', waiting: 'Reconnecting', offline: 'Offline', denied: 'Denied' }

const { url } = await (await fetch('/config.json')).json()

/** The page's connection. With `resume`, subscriptions continue where they were after a reconnect. */
export const client = connect(`${url.replace(/^http/, 'ws')}/ws`, {
  resume: true,
  codec: 'json',
  token: async ({ signal }) => {
    const response = await fetch('/token', { method: 'POST', signal })
    if (!response.ok) throw new Error(`Token request failed: ${response.status}`)
    return response.text()
  },
})

const status = document.querySelector('#status')
client.on('state', (state) => {
  status.dataset.status = state.status
  status.textContent = LABELS[state.status] ?? 'Connecting'
})
