import { client } from './connect.js'

const button = document.querySelector('button')
const output = document.querySelector('#answer')
const problem = document.querySelector('#problem')

// `{ channel, position, text, done }`. Text and position are saved together, so they always match.
let answer = JSON.parse(sessionStorage.getItem('answer')) ?? { text: '', done: true }

update({})
if (!answer.done) follow()

button.addEventListener('click', () => {
  button.disabled = true
  problem.textContent = ''
  ask().catch((error) => fail(error.message))
})

async function ask() {
  const response = await fetch('/answers', { method: 'POST' })
  if (!response.ok) throw new Error(`The request failed: ${(await response.json()).message}`)
  const { channel, position } = await response.json()
  update({ channel, position, text: '', done: false })
  follow()
}

function follow() {
  const subscription = client.subscribe(
    answer.channel,
    ({ data }) => {
      const { position } = subscription
      update({ position, text: answer.text + (data.word ?? ''), done: data.done === true })
      if (answer.done) void subscription.unsubscribe()
    },
    { from: answer.position },
  )
  subscription.addEventListener('gap', () => {
    void subscription.unsubscribe()
    fail('The rest of this answer is no longer available. Ask again.')
  })
  subscription.ready.catch((error) => answer.done || fail(error.message))
}

function fail(message) {
  problem.textContent = message
  update({ done: true })
}

function update(changes) {
  answer = { ...answer, ...changes }
  sessionStorage.setItem('answer', JSON.stringify(answer))
  output.textContent = answer.text
  output.ariaBusy = String(!answer.done)
  button.disabled = !answer.done
}
