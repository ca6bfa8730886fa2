/** Publish hooks as real frameworks serve them, with their default keep-alive and serializers. */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { UNPROCESSABLE } from '../../../shared/protocol/hook/health.ts'
import { start } from '../../integration/publishing-guide.suite.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { opener } from '../../support/wire/opened.ts'
import { run, SHELL } from '../../support/programs/packaged.ts'

const open = opener()

/** One way. It is long, so that a call at the end of the keep-alive crosses the close every time. */
const LATENCY_MS = 100

const FILES = {
  'package.json': '{}',
  'hook.mjs': `
import express from 'express'
express()
  .post('/', express.json(), ({ body: { payload } }, response) => {
    if (payload === 'bad') throw new Error('cannot store it')
    response.json({ payload: payload === 'old' ? 'new' : null, drop: payload === 'drop', reject: payload === 'rude' && 'no' })
  })
  .listen(process.argv[2], '127.0.0.1')
`,
  'hook.py': `
from dataclasses import dataclass
from flask import Flask, jsonify, request

@dataclass
class Result:
    payload: str | None = None
    drop: bool = False
    reject: str | None = None

app = Flask(__name__)

@app.post("/")
def hook():
    results = {"ok": Result(), "old": Result("new"), "drop": Result(drop=True), "rude": Result(reject="no")}
    return jsonify(results[request.json["payload"]])
`,
  'hook.go': `
package main

import ("encoding/json"; "net/http"; "os")

type Result struct { Payload string; Drop bool; Reject string }

func main() {
  http.ListenAndServe("127.0.0.1:"+os.Args[1], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
    var message struct { Payload string }
    json.NewDecoder(r.Body).Decode(&message)
    if message.Payload == "bad" { panic("cannot store it") }
    result, found := map[string]Result{"old": {Payload: "new"}, "drop": {Drop: true}, "rude": {Reject: "no"}}[message.Payload]
    if found { json.NewEncoder(w).Encode(result) } else { w.WriteHeader(204) }
  }))
}
`,
}

/** @returns The port of a proxy that delays data and closes. */
async function delayed(port: number): Promise<number> {
  const relay = (from: Socket, to: Socket) =>
    from
      .on('data', (chunk) => setTimeout(() => to.write(chunk), LATENCY_MS))
      .on('close', () => setTimeout(() => to.end(), LATENCY_MS))
      .on('error', () => {})
  const proxy = createServer((near) => {
    const far = connect(port, '127.0.0.1')
    relay(near, far)
    relay(far, near)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  return (proxy.address() as AddressInfo).port
}

test.each([
  {
    name: 'Express',
    prepare: 'npm install --no-audit express@5.3.0',
    serve: 'node hook.mjs ',
    idleSeconds: [3, 5, 6],
  },
  {
    name: 'gunicorn',
    prepare: 'true',
    serve: 'gunicorn --threads 4 hook:app --bind 127.0.0.1:',
    idleSeconds: [2, 2, 3],
  },
  { name: 'Go', prepare: 'go build hook.go', serve: './hook ', idleSeconds: [] },
])(
  '$name serves every answer, a bad message, and calls at the end of its keep-alive',
  async ({ prepare, serve, idleSeconds }) => {
    const cwd = folderWith(FILES)
    await run(cwd, 'sh', ['-c', prepare], SHELL)
    const port = await freePort()
    start('sh', ['-c', `exec ${serve}${port}`], '', { cwd })
    await expect.poll(() => fetch(`http://127.0.0.1:${port}/`)).toBeDefined()
    const url = `http://127.0.0.1:${await delayed(port)}/`
    const server = await open.server({
      directives: { 'publish-hook': [['room:*', url]], 'publish-hook-timeout': '60000' },
    })
    const client = connectBrowser(server.wsUrl, {
      token: await server.mint('42', { channels: ['room:1'] }),
    })
    onTestFinished(() => client.close())
    const seen: string[] = []
    await client.subscribe('room:1', (message) => void seen.push(message.text())).ready
    const publish = (text: string, retry: boolean) =>
      client.publish('room:1', text, { retry }).catch(({ message }: Error) => message)

    const replies = await Promise.all(
      ['bad', 'old', 'drop', 'rude', 'ok'].map((text) => publish(text, true)),
    )
    expect(replies).toEqual([UNPROCESSABLE, 1, 0, 'REJECTED no', 1])
    await expect.poll(() => seen).toEqual(['new', 'ok'])
    for (const seconds of idleSeconds) {
      await sleep(seconds * 1000 - LATENCY_MS)
      expect(await publish('ok', false)).toBe(1)
    }
  },
)
