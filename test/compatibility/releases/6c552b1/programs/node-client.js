import { connect } from 'respcast/client'
import { WebSocket } from 'ws'

const client = connect('http://127.0.0.1:8080', {
  token: process.env.TOKEN,
  appDefaults: true,
  WebSocket,
})
