import { describeConsole } from './suite.ts'

describeConsole('embedded')
