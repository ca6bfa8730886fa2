client.subscribe('room:7', (message) => show(message.text()))
const room = client.presence('room:7')

document.querySelector('input')?.addEventListener('input', () => {
  room.setState('typing', { ttlMs: 3000 }).catch(console.error)
})
room.addEventListener('change', ({ detail: { members } }) => {
  draw([...(members?.values() ?? [])].filter(({ state }) => state === 'typing'))
})
