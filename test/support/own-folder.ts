import { afterAll } from 'vitest'
import { folderWith } from './folder.ts'
import { ROOT } from './process.ts'

// An embedded server keeps state in the working folder, and a new `dir` takes that over. So each test file gets an empty one.
process.chdir(folderWith({}, afterAll))
afterAll(() => process.chdir(ROOT))
