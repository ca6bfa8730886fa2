const token = await respcast.token(user, async () => {
  const rooms = await db.roomsOf(user)
  return { channels: rooms, presence: rooms }
})
