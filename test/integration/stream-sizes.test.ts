import { streamSizes } from './stream-sizes.suite.ts'

streamSizes()
