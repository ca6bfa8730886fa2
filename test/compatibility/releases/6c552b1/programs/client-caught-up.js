const room = client.subscribe('room:7', (message) => draw(message.data), {
  from: { last: 50 },
})

await room.caughtUp
