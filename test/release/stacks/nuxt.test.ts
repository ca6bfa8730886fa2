import { describeRecipe } from './recipe.suite.ts'
import { NUXT } from './stacks.ts'

describeRecipe(NUXT)
