client.subscribe('ticker:ACME', (message) => draw(message.data), {
  from: { last: 1 },
  latest: true,
})
