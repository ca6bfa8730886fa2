import { expect, test } from 'vitest'
import { answerRoutes } from '../../../../server/library/answers/index.ts'

const routes = answerRoutes(
  { history() {}, read() {} },
  { user: () => 'ann', answer() {}, load() {}, save() {} },
)

test.each([
  ['fetch', 'routes.handler'],
  ['node', 'routes.handler'],
  ['fastify', 'routes.handler.fastify'],
])('routes.%s throws, and names %s', (wrong, right) => {
  expect(() => routes[wrong]).toThrow(
    new TypeError(`answerRoutes has no routes.${wrong}: use ${right}`),
  )
})

test('the routes can be spread', () => {
  expect(Object.keys({ ...routes })).toEqual(['handler', 'POST', 'GET', 'DELETE', 'drain'])
})
