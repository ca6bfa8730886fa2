import { connect } from 'respcast/client'
import { input, show } from './view.mjs'

const client = connect('/respcast', { authorize: '/api/token' })

client.subscribe(['room:7', 'room:7:live'], {
  on: {
    message: ({ text }) => show(text),
    typing: (_, { subject }) => show(`${subject} is typing`),
  },
})

input.addEventListener('input', () => {
  client.emit('room:7:live', 'typing', null, { latest: true })
})
