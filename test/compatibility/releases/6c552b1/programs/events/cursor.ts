addEventListener('pointermove', ({ clientX: x, clientY: y }) => {
  void client.emit('board:7:live', 'cursor', { x, y }, { latest: true })
})
