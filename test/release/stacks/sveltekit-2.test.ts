import { describeRecipe } from './recipe.suite.ts'
import { SVELTEKIT_2 } from './stacks.ts'

describeRecipe(SVELTEKIT_2)
