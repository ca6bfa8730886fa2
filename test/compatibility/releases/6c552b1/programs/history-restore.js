async function restore() {
  const stored = sessionStorage.getItem('room:9')
  if (stored) return JSON.parse(stored)

  const response = await fetch('/rooms/9/join', { method: 'POST' })
  const { position } = await response.json()
  return { position, messages: [] }
}

const state = await restore()

function saveAndDraw() {
  sessionStorage.setItem('room:9', JSON.stringify(state))
  draw(state.messages)
}

saveAndDraw()

const room = client.subscribe('room:9', { from: state.position })

room.addEventListener('message', (event) => {
  state.messages.push(event.detail.data)
  state.position = room.position
  saveAndDraw()
})

room.addEventListener('gap', () => {
  void room.unsubscribe()
  reload('room:9')
})
