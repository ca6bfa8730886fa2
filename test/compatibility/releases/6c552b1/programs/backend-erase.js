await respcast.deleteMessage('room:7', position)
await respcast.eraseHistory('room:*', { sender: '42' })
