const { messages } = await respcast.history('room:7', { count: 20 })
const { members } = await respcast.members('room:7')
