import { join } from 'node:path'
import { build } from 'vite'
import { temporaryFolder } from './backend.js'

/** Bundles `folder`/page. Returns the folder to pass to `createApp`. */
export async function buildPage(folder) {
  const site = temporaryFolder()
  await build({
    root: join(folder, 'page'),
    logLevel: 'error',
    build: { outDir: join(site, 'public') },
  })
  return site
}
