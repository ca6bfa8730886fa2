import { useBrowser } from './browser.ts'
import { describeClient } from './client.suite.ts'
import { WEBKIT } from './engines.ts'
import { describeNavigation } from './navigation.suite.ts'

const openTab = useBrowser(WEBKIT)

describeClient(openTab)
describeNavigation(openTab, { restoresPages: true })
