respcast.onPublish('board:{id}:live', async ({ channel, sub, payload }) => {
  if (await db.isMuted(sub)) return { reject: 'You are muted.' }

  const { event, data } = JSON.parse(payload)
  if (event === 'wave') await db.saveEvent(channel, sub, data)
})
