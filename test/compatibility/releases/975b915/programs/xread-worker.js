import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from 'redis'

const channel = process.argv[2]
const file = `${encodeURIComponent(channel)}.position`
let position = existsSync(file) ? readFileSync(file, 'utf8') : '0' // 0 is all that is kept
function save(next) {
  writeFileSync(`${file}.new`, next)
  renameSync(`${file}.new`, file)
  position = next
}

const password = readFileSync('backend-password', 'utf8').trimEnd()
const redis = createClient({ url: 'redis://127.0.0.1:6380', username: 'backend', password })
await redis.on('error', (error) => console.error(String(error))).connect() // it reconnects by itself

while (true) {
  const streams = await redis.xRead({ key: channel, id: position }, { BLOCK: 30_000 }).catch(async (error) => {
    if (error.message.startsWith('GAP ')) {
      console.log('messages were lost') // catch up from your database here
      return save(error.message.split(' ').at(-1))
    }
    console.error(String(error)) // TRYAGAIN, or a lost connection
    await sleep(1000)
  })
  for (const { id, message } of streams?.[0].messages ?? []) {
    console.log(message.sender ?? '-', message.payload) // do the work here
    save(id)
  }
}
