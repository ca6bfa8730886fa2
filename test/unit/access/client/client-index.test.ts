import { expect, test } from 'vitest'
import { ClientIndex } from '../../../../server/access/client/client-index.ts'
import { TestCore } from '../../../support/core/test-core.ts'

test.each(['ann', ''])(
  'The index has each client of %j once, and the name while it has one',
  (name) => {
    const server = new TestCore()
    const [one, two] = [server.connect().client, server.connect().client]
    const index = new ClientIndex()
    const state = () => [[...index.names()], [...index.get(name)].map(({ id }) => id)]
    index.add(name, one)
    index.add(name, one)
    index.delete(name, two)
    expect(state()).toEqual([[name], [1]])
    index.add(name, two)
    expect(state()).toEqual([[name], [1, 2]])
    index.delete(name, one)
    expect(state()).toEqual([[name], [2]])
    index.delete(name, two)
    expect(state()).toEqual([[], []])
  },
)
