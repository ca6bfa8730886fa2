// The page of Socket.IO, in its fastest setup: no long polling first, and a cookie in place of a token.
import { createElement as h, useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { io } from 'socket.io-client'
import { Board } from './board.mjs'

const socket = io({ transports: ['websocket'], autoConnect: false, reconnectionDelay: 1 })
const subscribe = (name) => socket.emitWithAck('subscribe', name)
const publish = (name, data) => socket.emitWithAck('publish', name, data)

function Cursor() {
  const [isLive, setLive] = useState(false)
  const [trail, setTrail] = useState([])
  useEffect(() => {
    socket.connect().on('message', (data) => setTrail((before) => [...before, data]))
    void subscribe('cursor:1').then(setLive)
  }, [])
  return h(Board, { isLive, trail, send: (data) => publish('cursor:1', data) })
}

globalThis.showCursor = () => createRoot(document.querySelector('main')).render(h(Cursor))

globalThis.received = []

globalThis.actions = {
  open(names) {
    socket.connect().on('message', (data) => globalThis.received.push(data))
    return Promise.all(names.map(subscribe))
  },
  subscribe,
  publish: (name, all) => Promise.all(all.map((data) => publish(name, data))),
  enter: (name) => socket.emitWithAck('enter', name),
  // Connection state recovery restores the rooms.
  liveAgain: () => new Promise((resolve) => socket.once('connect', resolve)),
}
