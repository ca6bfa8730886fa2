import { createClient } from 'redis'

async function send(url: string, command: string[]): Promise<unknown> {
  const socket = { connectTimeout: 2000, socketTimeout: 5000, reconnectStrategy: false as const }
  const gateway = createClient({ url, socket }).on('error', () => {}) // the calls below reject too
  try {
    await gateway.connect()
    return await gateway.sendCommand(command)
  } finally {
    if (gateway.isOpen) gateway.destroy()
  }
}

export async function removeMember(gatewayUrls: string[], room: string, sub: string): Promise<void> {
  const command = ['TOKEN', 'REVOKE', 'CHANNEL', room, 'FOR', 'SUB', sub, 'BEFORE', String(Date.now())]
  const errors: unknown[] = []
  for (const url of gatewayUrls) {
    try {
      await send(url, command)
      return
    } catch (error) {
      if (error instanceof Error && error.message.startsWith('NOREPLICAS durable,')) return
      errors.push(error)
    }
  }
  throw new AggregateError(errors, `No gateway confirmed the removal from ${room}`)
}
