const from = await db.position() // without one, it starts with all that is kept
const onGap = () => console.warn('messages were lost')
for await (const message of respcast.consume('room:7', { from, onGap })) {
  await db.save(message.payload, message.position)
}
