const saved = JSON.parse(sessionStorage.getItem('answer:9') ?? '{"text":"","position":"start"}')
show(saved.text)
const answer = client.subscribe('answer:9', (message) => {
  saved.text += message.text()
  saved.position = message.position
  sessionStorage.setItem('answer:9', JSON.stringify(saved))
  show(saved.text)
}, { from: saved.position })
answer.addEventListener('gap', () => reload('answer:9'))
