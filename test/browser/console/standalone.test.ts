import { describeConsole } from './suite.ts'

describeConsole('standalone')
