import { streamSizes } from '../../integration/stream-sizes.suite.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { untilEnd } from '../../support/until-end.ts'

streamSizes(async () => (await untilEnd(startStandalone())).url)
