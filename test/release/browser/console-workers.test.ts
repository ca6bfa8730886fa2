import { describeConsole } from '../../browser/console/suite.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

describeConsole('workers', async (onEnd) => {
  const upstream = await startStandalone()
  onEnd(() => upstream.stop())
  return { upstream: upstream.url }
})
