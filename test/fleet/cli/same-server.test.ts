import { expect, test } from 'vitest'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { benchFolder } from '../../support/programs/bench-command.ts'
import { commandWith } from '../../support/programs/command-env.ts'
import { opener } from '../../support/wire/opened.ts'

const open = opener()

test('a command uses RESP if RESPCAST_URL is a gateway of the same fleet, and of no other', async () => {
  const upstream = `redis://127.0.0.1:${(await upstreamForTest()).port}`
  const [local, peer, staging] = await Promise.all(
    ['a', 'a', 'b'].map((name) =>
      open.server({ directives: { upstream, 'upstream-namespace': name } }),
    ),
  )
  const ban = ({ url }) => commandWith({ RESPCAST_URL: url }, 'ban 42', benchFolder(local))
  await expect.poll(() => ban(peer)).toMatchObject({ code: 0 })
  for (const url of [staging.url, `${peer.url},${staging.url}`])
    expect(await ban({ url })).toMatchObject({
      code: 1,
      errors: expect.stringContaining('pass respcast.conf'),
    })
})
