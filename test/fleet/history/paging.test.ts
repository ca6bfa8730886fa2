import { afterAll, beforeAll } from 'vitest'
import { testPaging } from '../../integration/history/paging.suite.ts'
import { Node } from '../../support/topologies/node.ts'

let node: Node

beforeAll(async () => {
  node = await Node.start()
})
afterAll(() => node.stop())

testPaging(() => ({ upstream: `redis://127.0.0.1:${node.port}` }))
