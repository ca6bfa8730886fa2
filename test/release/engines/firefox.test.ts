import { useBrowser } from './browser.ts'
import { describeClient } from './client.suite.ts'
import { describeCompression } from './compression.suite.ts'
import { FIREFOX } from './engines.ts'
import { describeNavigation } from './navigation.suite.ts'

const openTab = useBrowser(FIREFOX)

describeClient(openTab)
describeCompression(openTab)
describeNavigation(openTab)
