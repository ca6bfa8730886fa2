import { join } from 'node:path'
import { build } from 'vite'
import { mutated } from '../../support/mutated.ts'

/** The globals that each tab and worker has for itself. */
const SCOPE = [
  ...['globalThis', 'self', 'navigator', 'sessionStorage', 'console', 'Math', 'AbortSignal'],
  ...['fetch', 'SharedWorker', 'setTimeout', 'queueMicrotask'],
]

const PAGE = (root) => `
  export { connect, SignedOutError } from ${JSON.stringify(join(root, 'web/client/index.ts'))}
  export { Session } from ${JSON.stringify(join(root, 'web/bindings/store/session.ts'))}`

/** Bundles the page's script and the worker's from a source tree. Each is a function that runs it with given globals. */
export async function buildClient(root, mutant = { edits: [] }) {
  const entry = join(root, 'model-page.js')
  const unused = new Set(mutant.edits)
  const plugin = {
    name: 'model',
    enforce: 'pre',
    resolveId: (id) => (id === entry ? id : undefined),
    load: (id) => (id === entry ? PAGE(root) : undefined),
    transform: (source, id) =>
      mutant.edits.reduce((code, edit) => {
        const [file, search, replace] = edit
        if (!id.endsWith(file)) return code
        unused.delete(edit)
        return mutated(code, { name: mutant.name, file, search, replace })
      }, source),
  }
  async function bundle(input) {
    const [{ output }] = await build({
      root,
      configFile: false,
      logLevel: 'error',
      plugins: [plugin],
      define: { 'import.meta.url': '""' },
      build: {
        write: false,
        minify: false,
        target: 'es2022',
        lib: { entry: input, name: 'exported', formats: ['iife'] },
      },
    })
    const code = `var exported; ${output[0].code}; return exported`
    // oxlint-disable-next-line no-implied-eval -- each tab runs our bundle with its own globals
    return new Function(`{ ${SCOPE.join()} }`, code)
  }
  const [page, worker] = [
    await bundle(entry),
    await bundle(join(root, 'web/client/tabs/tabs-worker.ts')),
  ]
  if (unused.size > 0) throw new Error(`'${mutant.name}' edits a file that the client lacks`)
  return { page, worker }
}
