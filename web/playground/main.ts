import { denialText, onRecovery } from '../bindings/store/error-text.ts'
import { connect } from '../client/index.ts'
import type { RespcastClient, SubscriptionKind } from '../client/index.ts'
import { byId } from './dom.ts'
import { Feed } from './feed.ts'
import { showSpan } from './format.ts'
import { PublishResult } from './publish-result.ts'
import { savedToken, saveToken } from './saved-token.ts'
import { showCause, StatusBar } from './status-bar.ts'
import { SubscriptionList } from './subscription-list.ts'

const feed = new Feed()
const status = new StatusBar()
const subscriptions = new SubscriptionList(feed)
const result = new PublishResult()
/** The publishes that wait for their reply. A repeated Enter does not send one again. */
const unconfirmed = new Set<string>()

const tokenPanel = byId('token-panel', HTMLDetailsElement)
const tokenField = byId('token', HTMLTextAreaElement)
const retryButton = byId('retry', HTMLButtonElement)
const disconnectButton = byId('disconnect', HTMLButtonElement)
const dropButton = byId('drop', HTMLButtonElement)
const restoreButton = byId('restore', HTMLButtonElement)
const dropHint = byId('drop-hint', HTMLParagraphElement)
let client: RespcastClient | undefined
let currentToken = ''

// The second click of a double click would publish again, or hit the button that has moved under the pointer.
document.addEventListener(
  'click',
  (event) => {
    if (event.detail < 2 || !(event.target instanceof HTMLButtonElement)) return
    event.preventDefault()
    event.stopPropagation()
  },
  true,
)

byId('token-form', HTMLFormElement).addEventListener('submit', (event) => {
  event.preventDefault()
  const token = tokenField.value.trim()
  tokenField.value = ''
  if (token !== '') logIn(token)
})

retryButton.addEventListener('click', () => client?.retry())
disconnectButton.addEventListener('click', () => client?.close())
dropButton.addEventListener('click', () => {
  client?.disconnect()
  feed.addNotice('closed', 'Connection dropped')
  restoreButton.focus()
})
restoreButton.addEventListener('click', () => {
  client?.retry()
  dropButton.focus()
})

byId('subscribe-form', HTMLFormElement).addEventListener('submit', (event) => {
  event.preventDefault()
  const name = byId('subscribe-name', HTMLInputElement)
  const kind = byId('subscribe-kind', HTMLSelectElement)
  subscriptions.add(kind.value as SubscriptionKind, name.value)
  name.value = ''
  name.focus()
})

byId('publish-form', HTMLFormElement).addEventListener('submit', (event) => {
  event.preventDefault()
  void publish()
})

window.addEventListener('hashchange', () => takeToken())
if (!takeToken()) {
  const token = savedToken()
  if (token === undefined) tokenField.focus()
  else logIn(token)
}

/** Removes a token from the address (`#token=...`), so that neither the history nor a copied address contains it. */
function takeToken(): boolean {
  const token = new URLSearchParams(location.hash.slice(1)).get('token')
  if (token === null || token === '') return false
  history.replaceState(null, '', location.pathname + location.search)
  logIn(token)
  return true
}

function logIn(token: string): void {
  client?.close()
  const next = connect(webSocketUrl(), { token, resume: true })
  client = next
  currentToken = token
  saveToken(token)
  result.show('')
  let wasOnline = false
  next.on('state', (state) => {
    // A client that was replaced shows nothing more.
    if (client !== next) return
    saveToken(state.status === 'denied' || state.status === 'closed' ? undefined : token)
    showState(next)
    subscriptions.connection(state.status === 'online')
    const isLoss = state.status === 'denied' || (state.status === 'waiting' && wasOnline)
    if (isLoss) feed.addNotice('closed', `Connection closed: ${showCause(state.cause)}`)
    wasOnline = state.status === 'online'
  })
  next.on('accepted', (identity) => {
    status.identify(identity)
    subscriptions.identify(identity.user)
  })
  next.on('expiring', ({ leftMs }) => {
    feed.addNotice('token', `Token expires in ${showSpan(leftMs)}. Paste a new one.`)
  })
  next.on('expired', ({ graceMs }) => {
    feed.addNotice('token', `Token expired. The connection closes in ${showSpan(graceMs)}.`)
  })
  next.on('revoked', ({ channel, message }) => {
    if (channel !== undefined) subscriptions.denied('channel', channel)
    const what = channel === undefined ? 'Permission revoked' : `Permission revoked: ${channel}`
    feed.addNotice('revoked', message === '' ? what : `${what} (${message})`)
  })
  next.on('denied', (denial) => {
    const { kind, name, message, presence } = denial
    // The presence panel reports its own denials and pauses.
    if (presence) return
    subscriptions.denied(kind, name)
    feed.addNotice(
      'denied',
      `Subscription to ${kind} ${name} denied. ${denialText(denial)}`,
      message,
    )
  })
  next.on('granted', () => subscriptions.retry())
  onRecovery(next, () => result.recover())
  next.on('paused', ({ kind, name, message, presence }) => {
    if (presence) return
    feed.addNotice('gap', `Subscription to ${kind} ${name} paused. Trying again.`, message)
  })
  next.on('gap', ({ spanMs }) => {
    feed.addNotice('gap', `Gap: messages from the last ${showSpan(spanMs)} may be missing`)
  })
  next.on('error', (error) => {
    feed.addNotice('error', error instanceof Error ? error.message : String(error))
  })
  subscriptions.use(next)
  subscriptions.add('channel', 'news')
  showState(next)
}

function showState({ state }: RespcastClient): void {
  status.show(state)
  const isOver = state.status === 'denied' || state.status === 'closed'
  tokenPanel.open = isOver
  retryButton.hidden = state.status !== 'waiting' && state.status !== 'denied'
  disconnectButton.hidden = isOver
  const isDropped = state.status === 'idle'
  dropButton.hidden = isOver || isDropped
  restoreButton.hidden = !isDropped
  dropHint.hidden = !isDropped
}

/** Address of the WebSocket beside the page, also behind a proxy. */
function webSocketUrl(): string {
  const url = new URL('./ws', location.href)
  url.protocol = url.protocol === 'https:' ? 'wss:' : 'ws:'
  return url.href
}

async function publish(): Promise<void> {
  const payload = byId('publish-payload', HTMLInputElement)
  const channel = byId('publish-channel', HTMLInputElement).value
  const sender = client
  if (!sender) return result.show('Connect with a token first.')
  const message = JSON.stringify([channel, payload.value])
  if (unconfirmed.has(message)) return
  unconfirmed.add(message)
  result.show('')
  try {
    const receivers =
      sender.state.status === 'idle'
        ? await publishSeparately(channel, payload.value)
        : await sender.publish(channel, payload.value)
    result.show(`Published to ${receivers} ${receivers === 1 ? 'receiver' : 'receivers'}`)
    payload.select()
  } catch (error) {
    result.fail(error, sender.state)
  } finally {
    unconfirmed.delete(message)
  }
}

/** Publishes on a connection of its own, so that there is something to recover while the page's connection is dropped. */
async function publishSeparately(channel: string, payload: string): Promise<number> {
  const publisher = connect(webSocketUrl(), { token: currentToken, reconnect: { maxAttempts: 0 } })
  try {
    await publisher.connect()
    return await publisher.publish(channel, payload)
  } finally {
    publisher.close()
  }
}
