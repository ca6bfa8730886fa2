import { describePaging } from './paging.suite.ts'
import { describeRecipe } from './recipe.suite.ts'
import { SVELTEKIT_2 } from './stacks.ts'

describePaging(describeRecipe(SVELTEKIT_2))
