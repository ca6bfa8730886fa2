await client.connect()

const newest = await client.history('room:7', { count: 20 })

const before = newest.at(-1)?.position
const older = await client.history('room:7', { count: 20, before })
