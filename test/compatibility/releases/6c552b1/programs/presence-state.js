client.subscribe('room:7', (message) => draw(message.data))

const room = client.presence('room:7')
const input = document.querySelector('input')

input?.addEventListener('input', () => {
  room.setState('typing', { ttlMs: 3000 }).catch(console.error)
})

room.addEventListener('change', ({ detail }) => {
  const members = [...(detail.members?.values() ?? [])]
  draw(members.filter((member) => member.state === 'typing'))
})
