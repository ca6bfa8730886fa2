import { ACCESS_ROWS } from './access.ts'
import { LIST_ROWS } from './lists.ts'
import { MESSAGE_ROWS } from './messages.ts'
import { ROUTE_ROWS } from './routes.ts'

export const ROWS = [...MESSAGE_ROWS, ...LIST_ROWS, ...ACCESS_ROWS, ...ROUTE_ROWS]
