const join = async () => (await fetch('/rooms/9/join', { method: 'POST' })).json() // { position }
const saved = JSON.parse(sessionStorage.getItem('room:9') ?? 'null') ?? { text: '', ...(await join()) }
function save() {
  sessionStorage.setItem('room:9', JSON.stringify(saved))
  show(saved.text)
}
save()

const room = client.subscribe('room:9', (message) => {
  saved.text += message.text()
  saved.position = room.position
  save()
}, { from: saved.position })
room.addEventListener('gap', () => {
  void room.unsubscribe()
  reload('room:9')
})
