import { describeRecipe } from './recipe.suite.ts'
import { REACT_ROUTER } from './stacks.ts'

describeRecipe(REACT_ROUTER)
