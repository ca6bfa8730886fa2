import { Controller, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { ClientProxyFactory, EventPattern, MessagePattern, Transport } from '@nestjs/microservices'
import { lastValueFrom } from 'rxjs'

class Room {
  messages = []
  add(message) {
    this.messages.push(message)
  }
  list() {
    return this.messages
  }
}

// Node.js has no decorator syntax.
const decorate = (name, decorator) =>
  decorator(Room.prototype, name, Object.getOwnPropertyDescriptor(Room.prototype, name))
decorate('add', EventPattern('room:7'))
decorate('list', MessagePattern('room:list'))
Controller()(Room)
function Application() {}
Module({ controllers: [Room] })(Application)

const transport = { transport: Transport.REDIS, options: JSON.parse(process.argv[2]) }
const service = await NestFactory.createMicroservice(Application, {
  ...transport,
  logger: ['error'],
})
await service.listen()
// listen() does not wait for its subscriptions. The reply to PING follows theirs.
await service.unwrap()[1].ping()
const client = ClientProxyFactory.create(transport)
await lastValueFrom(client.emit('room:7', { text: 'hello' }))
console.log(JSON.stringify(await lastValueFrom(client.send('room:list', {}))))
await client.close()
await service.close()
