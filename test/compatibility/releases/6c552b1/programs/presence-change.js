const client = connect('/respcast', { authorize: '/api/token' })

client.subscribe('room:7', (message) => draw(message.data))

const room = client.presence('room:7')

room.addEventListener('change', ({ detail }) => {
  // A large room has a count, but no list.
  const members = [...(detail.members?.values() ?? [])]
  const ids = members.map((member) => member.subject)

  show(`${detail.count} online: ${ids.join(', ')}`)
})
