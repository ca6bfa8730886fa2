client.subscribe('board:7:live', {
  on: {
    cursor: (point, { subject }) => showCursor(subject, point),
  },
})

await client.emit('board:7:live', 'wave')
