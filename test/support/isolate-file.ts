// Test files share a process, so each one must leave it as it was.
import { afterAll, vi } from 'vitest'
import { folderWith } from './folder.ts'
import { ROOT } from './process.ts'

// An embedded server keeps state in the working folder, and a new `dir` takes that over.
process.chdir(folderWith({}, afterAll))

afterAll(() => {
  process.chdir(ROOT)
  vi.unstubAllGlobals()
})
