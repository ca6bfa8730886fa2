const room = client.presence('room:7')
await client.subscribe('room:7', (message) => show(message.text())).ready
await room.setState('') // a reload can leave 'typing' behind

let timer = 0
document.querySelector('input')?.addEventListener('input', () => {
  if (timer === 0) room.setState('typing').catch(console.error)
  clearTimeout(timer)
  timer = window.setTimeout(() => {
    timer = 0
    room.setState('').catch(console.error)
  }, 3000)
})
