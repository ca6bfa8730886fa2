client.subscribe('room:7', (message) => show(message.text()))
const room = client.presence('room:7')
room.addEventListener('change', ({ detail }) => {
  for (const { user, state } of detail.joined) console.log(user, 'joined', state)
  console.log(`${room.count} online`)
})
await room.setState('typing', { ttlMs: 3000 })
