import { describeFaults } from './faults.suite.ts'
import { describeOwnQueries, describePaging } from './paging.suite.ts'
import { TANSTACK } from './stacks.ts'
import { useApplication } from './tabs.ts'

const application = useApplication(TANSTACK)

describeFaults(application)
describeOwnQueries(describePaging(application))
