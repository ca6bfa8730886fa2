client.subscribe('room:7', (message) => show(message.text()), { from: { last: 50 } })
