const room = client.subscribe('room:7', (message) => show(message.text()), { from: { last: 50 } })
await room.caughtUp // also in an empty room
