client.subscribe('room:7', (message) => draw(message.data), {
  onStale: () => reload('room:7'),
})
