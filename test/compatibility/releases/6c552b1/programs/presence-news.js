client.subscribe('room:7', (message) => draw(message.data))

const room = client.presence('room:7')

room.addEventListener('change', ({ detail }) => {
  for (const { user } of detail.joined) console.log(`${user} joined`)
  console.log(`${room.count} online`)
})

await room.setState('typing', { ttlMs: 3000 })
