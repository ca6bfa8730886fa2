import { testPaging } from './paging.suite.ts'

testPaging()
