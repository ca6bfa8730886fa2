// Without a stored position, the loop starts with all messages that are kept.
const from = await db.position()
const onGap = () => console.warn('messages were lost')

for await (const message of respcast.consume('room:7', { from, onGap })) {
  await db.save(message.payload, message.position)
}
