client.subscribe('ticker:ACME', (message) => draw(message.text()), { from: { last: 1 }, latest: true })
