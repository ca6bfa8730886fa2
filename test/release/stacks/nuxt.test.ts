import { describeOwnQueries, describePaging } from './paging.suite.ts'
import { describeRecipe } from './recipe.suite.ts'
import { NUXT } from './stacks.ts'

describeOwnQueries(describePaging(describeRecipe(NUXT)))
