import { describeRecipe } from './recipe.suite.ts'
import { ASTRO } from './stacks.ts'

describeRecipe(ASTRO)
