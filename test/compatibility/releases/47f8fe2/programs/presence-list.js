client.subscribe('room:7', (message) => show(message.text()))
const room = client.presence('room:7')
room.addEventListener('change', ({ detail: { members, count } }) => {
  draw(members ? [...members.values()] : `${count} online`) // each member is { user, info, state }
})
