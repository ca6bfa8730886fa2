import { afterAll } from 'vitest'
import { testOperations } from '../integration/net/api/operations.suite.ts'
import { Node } from '../support/topologies/node.ts'

let node: Node
afterAll(() => node.stop())

testOperations(async () => {
  node = await Node.start()
  return ['a', 'b'].map((name) => ({
    upstream: `redis://127.0.0.1:${node.port}`,
    'node-name': name,
  }))
})
