// For `node --import`: gives an example's server a Vite that builds each page once, into the folder that BUILT_PAGES names. Loading Vite
// and building are most of a start, and the tests start the examples dozens of times.
import { cpSync, existsSync, mkdtempSync, renameSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { basename, dirname, join } from 'node:path'

registerHooks({
  resolve: (specifier, context, next) =>
    next(
      specifier === 'vite' && context.parentURL.includes('/web/examples/')
        ? import.meta.url
        : specifier,
      context,
    ),
})

export async function build(config) {
  const built = join(process.env.BUILT_PAGES, basename(dirname(config.root)))
  if (!existsSync(built)) {
    const outDir = mkdtempSync(`${built}-`)
    const vite = await import('vite')
    await vite.build({ ...config, build: { ...config.build, outDir } })
    try {
      renameSync(outDir, built)
    } catch (error) {
      // Another test's server may have finished first.
      if (!existsSync(built)) throw error
    }
  }
  cpSync(built, config.build.outDir, { recursive: true })
}
