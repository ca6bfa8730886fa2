interface Channels {
  'room:*': { text: string; by: string }
  ticker: number
}
const client = connect<Channels>(url, { token, codec: 'json' })
client.subscribe('room:7', ({ data }) => show(data.text))
await client.connect()
await client.publish('ticker', 42)
