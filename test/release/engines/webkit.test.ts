import { useBrowser } from './browser.ts'
import { describeClient } from './client.suite.ts'
import { describeCompression } from './compression.suite.ts'
import { WEBKIT } from './engines.ts'
import { describeNavigation } from './navigation.suite.ts'

const openTab = useBrowser(WEBKIT)

describeClient(openTab)
describeCompression(openTab)
describeNavigation(openTab, { restoresPages: true })
