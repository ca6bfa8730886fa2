// Nitro 3 as a plugin of Vite, below a base path, with the settings that the guide names.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'
import { createApplication, GUIDE, PATIENCE } from './application.ts'

const settingOf = (name) =>
  new RegExp(`\`(${name}: [^\`]+)\``).exec(readFileSync(join(ROOT, GUIDE), 'utf8'))[1]

test('a page is live under vite dev', async () => {
  const stack = {
    name: 'Nitro',
    packages: ['nitro', 'vite'],
    files: {
      'vite.config.ts': `
        import { nitro } from 'nitro/vite'
        export default { plugins: [nitro({ serverDir: './server', ${settingOf('features')} })] }`,
      'server/routes/shop/api/token.post.ts': `
        import { respcast } from '../../../utils/respcast.js'
        export default respcast.tokenRoute({ user: () => 'ann' })`,
      'server/routes/api/control.post.ts': `
        import { control } from '../../utils/control.js'
        export default (event) => control(event.req.url)`,
    },
    serverFolder: 'server/utils',
    session: ['request: Request', "request.headers.get('cookie')"],
  }
  const app = await createApplication(stack, folderWith())
  app.edit(app.module, 'embed({ channels })', `embed({ channels, ${settingOf('prefix')} })`)
  const server = await app.start('vite dev --host 127.0.0.1 --port $PORT', {
    DATABASE: app.reset(),
  })
  const client = connectBrowser(`${server.origin}/shop/respcast`, {
    authorize: `${server.origin}/shop/api/token`,
  })
  onTestFinished(() => client.close())
  const seen = []
  const orders = client.subscribe('org:acme:orders', ({ data }) => void seen.push(data))
  await expect.poll(() => orders.status, PATIENCE).toBe('live')
  await server.control('add=second')
  await expect.poll(() => seen).toEqual([{ id: 2 }])
})
