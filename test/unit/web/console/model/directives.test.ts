import { expect, test } from 'vitest'
import { DIRECTIVES as TABLE } from '../../../../../server/foundation/config/directives.ts'
import { DIRECTIVES, isEditable, isIgnored } from '../../../../../web/console/model/directives.ts'

const VISIBLE = TABLE.filter(({ hidden }) => !hidden)

test('describes every visible directive, including ignored ones', () => {
  expect([...DIRECTIVES.keys()].toSorted()).toEqual(VISIBLE.map(({ name }) => name).toSorted())
  expect(DIRECTIVES.get('maxmemory-policy')).toMatchObject({
    initial: 'noeviction',
    change: 'kept',
    meaning: 'No effect. Respcast stores no keys.',
  })
})

test('offers to edit exactly the directives that the server allows to change', () => {
  expect(VISIBLE.filter(({ name, mutable }) => isEditable(name) !== mutable)).toEqual([])
})

test('knows which directives have no effect', () => {
  const differing = VISIBLE.filter(({ name, effect }) => isIgnored(name) !== (effect === 'none'))
  expect(differing).toEqual([])
})
