interface Channels {
  'room:*': { text: string; by: string }
  ticker: number
}

const client = connect<Channels>(url, { authorize: '/api/token' })

client.subscribe('room:7', ({ data }) => show(data.text))
