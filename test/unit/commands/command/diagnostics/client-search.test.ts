import { describe, expect, test, vi } from 'vitest'
import { RespReader } from '../../../../../shared/protocol/resp/reader.ts'
import { plain, type Plain } from '../../../../support/wire/ask.ts'
import { TestCore } from '../../../../support/core/test-core.ts'

function started() {
  const core = new TestCore()
  const admin = core.connect({ protocol: 3 })
  const named = ['Anna', 'annette', 'bob'].map((name) => {
    const client = core.connect()
    client.send('CLIENT', 'SETNAME', name)
    return client
  })
  const search = (...options: string[]) => {
    const reader = new RespReader()
    reader.push(Buffer.from(admin.send('RESPCAST', 'CLIENTS', ...options), 'latin1'))
    const { rows, total } = plain(reader.next() ?? null) as { rows: Plain[][]; total?: number }
    return { names: rows.map((row) => row[2]), total }
  }
  return { core, admin, named, search }
}

describe('RESPCAST CLIENTS', () => {
  test('MATCH keeps the clients that contain every word, in any case', () => {
    const { search } = started()
    expect(search('MATCH', 'ANN').names).toEqual(['Anna', 'annette'])
    expect(search('MATCH', ' ann  ette ').names).toEqual(['annette'])
    expect(search('MATCH', 'id=4').names).toEqual(['bob'])
    expect(search('MATCH', 'ann', 'USER', 'nobody').names).toEqual([])
  })

  test('MATCH folds letters beyond ASCII', async () => {
    const { admin, named, search } = started()
    const bytes = (text: string) => Buffer.from(text).toString('latin1')
    admin.send('ACL', 'SETUSER', bytes('Åsa'), 'on', '>pw')
    await named[2]?.sendAndWait('AUTH', bytes('Åsa'), 'pw')
    expect(search('MATCH', bytes('åSA')).names).toEqual(['bob'])
  })

  test('COUNT limits the rows and adds the total', () => {
    const { search } = started()
    expect(search('COUNT', '2')).toEqual({ names: ['', 'Anna'], total: 4 })
    expect(search('COUNT', '1', 'MATCH', 'ann')).toEqual({ names: ['Anna'], total: 2 })
    expect(search('COUNT', '0')).toEqual({ names: [], total: 4 })
    expect(search().total).toBeUndefined()
  })

  test('a truncated list keeps the slow consumers', () => {
    const { named, search } = started()
    const bob = named[2]!
    vi.spyOn(bob.client.output, 'isBlocked', 'get').mockReturnValue(true)
    expect(search('COUNT', '1').names).toEqual(['bob'])
  })

  test.each([
    [['MATCH'], 'syntax error'],
    [['SORT', 'id'], 'syntax error'],
    [['COUNT', '-1'], 'not an integer'],
    [['MATCH', 'x'.repeat(1_025)], 'MATCH exceeds 1024 bytes'],
  ])('rejects bad options (%#)', (options, error) => {
    expect(started().admin.send('RESPCAST', 'CLIENTS', ...options)).toContain(error)
  })
})
