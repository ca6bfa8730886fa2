// The page of Respcast. It has the same globals as that of Socket.IO.
import { createElement as h } from 'react'
import { createRoot } from 'react-dom/client'
import { connect } from 'respcast/client'
import { RespcastProvider, useChannel, usePublish } from 'respcast/react'
import { Board } from './board.mjs'

function Cursor() {
  const { status, value } = useChannel('cursor:1', {
    initial: [],
    reduce: (trail, { data }) => [...trail, data],
  })
  const { publish } = usePublish('cursor:1')
  return h(Board, { isLive: status === 'live', trail: value, send: publish })
}

globalThis.showCursor = (user) => {
  const props = { url: '/respcast', authorize: '/api/token', user }
  createRoot(document.querySelector('main')).render(h(RespcastProvider, props, h(Cursor)))
}

let client
const subscriptions = []
globalThis.received = []

function subscribe(name) {
  const subscription = client.subscribe(name, ({ data }) => globalThis.received.push(data))
  subscriptions.push(subscription)
  return subscription.ready
}

function liveAgain(subscription) {
  return new Promise((resolve) => {
    subscription.addEventListener('status', ({ detail }) => detail === 'live' && resolve())
  })
}

globalThis.actions = {
  open(names) {
    client = connect('/respcast', { authorize: '/api/token', reconnect: { delayMs: () => 0 } })
    return Promise.all(names.map(subscribe))
  },
  subscribe,
  publish: (name, all) =>
    Promise.all(all.map((data) => client.publish(name, data, { retry: true }))),
  enter: (name) => Promise.all([subscribe(name), client.presence(name).ready]),
  liveAgain: () => Promise.all(subscriptions.map(liveAgain)),
}
