import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createBackend } from 'respcast/backend'

const channel = process.argv[2]
const file = `${encodeURIComponent(channel)}.position`
const from = existsSync(file) ? readFileSync(file, 'utf8') : '0' // 0 is all that is kept
function save(position) {
  writeFileSync(`${file}.new`, position)
  renameSync(`${file}.new`, file)
}
function onGap({ position }) {
  console.log('messages were lost') // catch up from your database here
  save(position)
}

for await (const message of createBackend().consume(channel, { from, onGap })) {
  console.log(message.sender ?? '-', message.payload) // do the work here
  save(message.position)
}
