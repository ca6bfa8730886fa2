import { describeConsole } from './suite.ts'

describeConsole('one port')
