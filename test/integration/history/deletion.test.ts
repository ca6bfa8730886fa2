import { describe, onTestFinished } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { startServer } from '../../support/server.ts'
import { testDeletion } from './deletion.suite.ts'

describe('deletion on a standalone server', () => {
  testDeletion(async (rules) => {
    const directives = { ...rules, dir: folderWith(), 'history-save': 'yes' }
    let server = await startServer({ directives })
    onTestFinished(() => server.stop())
    return {
      servers: () => [server],
      async restart() {
        await server.stop()
        server = await startServer({ directives })
      },
    }
  })
})
