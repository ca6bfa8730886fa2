async function showTicker() {
  for await (const message of client.subscribe('ticker')) {
    draw(message.data)
  }
}
