const token = await respcast.token(user, async () => {
  const channels = await db.roomsOf(user) // your database: ['room:7']
  return { roles: ['member'], channels, presence: channels }
})
