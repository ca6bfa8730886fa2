import { describeFaults } from './faults.suite.ts'
import { describeOwnQueries, describePaging } from './paging.suite.ts'
import { REACT } from './stacks.ts'
import { useApplication } from './tabs.ts'

const application = useApplication(REACT)

describeFaults(application)
describeOwnQueries(describePaging(application))
