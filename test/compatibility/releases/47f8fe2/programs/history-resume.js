const client = connect(url, { token, resume: true })
const room = client.subscribe('room:7', (message) => show(message.text()))
room.addEventListener('gap', () => reload('room:7'))
