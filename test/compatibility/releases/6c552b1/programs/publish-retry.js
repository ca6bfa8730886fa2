await client.publish('room:7', 'hello', { retry: true })
