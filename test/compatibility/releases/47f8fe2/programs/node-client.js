import { connect } from 'respcast/client'
import { WebSocket } from 'ws' // Node.js 22 and later have a global WebSocket.

const client = connect('ws://127.0.0.1:8080/ws', { token: process.env.TOKEN, WebSocket })
