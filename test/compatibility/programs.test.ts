import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import { run } from '../support/programs/packaged.ts'
import { compile, createApplication } from './support/application.ts'
import {
  documentedServer,
  environmentFor,
  expectLogin,
  KEY_FILES,
} from './support/documented-server.ts'
import { HARNESSES, type Harness } from './support/program-harness.ts'
import { listFiles, readFixture, releases, RELEASES_DIR } from './support/releases.ts'
import type { Server } from './support/server.ts'
import type { Surface } from './support/surface.ts'

type Ports = Pick<Server, 'port' | 'httpPort'>

/** A file of the application that holds the programs of all releases. */
interface Source extends Omit<Harness, 'before' | 'after'> {
  readonly release: string
  readonly path: string
  readonly text: string
}

/** Reads a folder of every release. The release tier runs the Python programs. */
function sourcesOf(kind: 'programs' | 'usages'): Omit<Source, 'output'>[] {
  return releases().flatMap(({ name: release }) =>
    listFiles(release, kind)
      .filter((file) => !file.endsWith('.py'))
      .map((file) => ({
        release,
        path: `${release}/${kind}/${file}`,
        text: readFileSync(join(RELEASES_DIR, release, kind, file), 'utf8'),
      })),
  )
}

function withHarness(program: Omit<Source, 'output'>): Source {
  const harness = HARNESSES[program.path.replaceAll(/^\w+\/programs\/|\.\w+$/g, '')]
  if (harness === undefined) throw new Error(`the program ${program.path} has no harness`)
  const text = [harness.before ?? '', program.text, harness.after ?? ''].join('\n')
  return {
    ...program,
    ...harness,
    text: text
      .replaceAll(/'[^']*\/client\/client\.js'/g, "'respcast/client'")
      .replaceAll("'svelte/store'", "'./svelte-store.ts'")
      .replaceAll("'../users'", "'../users.ts'"),
  }
}

/** A program that imports every export of a release, and prints those of its exported files that exist. */
function exportsOf(release: string): Source {
  const { exports, files } = readFixture(release, 'surface.json') as Surface
  const imports = Object.entries(exports).map(([specifier, { values, types }], at) => {
    const aliased = (names: readonly string[]): string =>
      names.map((each) => `${each} as ${each}_${at}`).join(', ')
    return `
      export { ${aliased(values)} } from '${specifier}'
      export type { ${aliased(types)} } from '${specifier}'`
  })
  const text = `
    import { existsSync } from 'node:fs'
    ${imports.join('')}
    const files: string[] = ${JSON.stringify(files)}
    console.log(JSON.stringify(files.filter((file) => existsSync(new URL(import.meta.resolve(file))))))`
  return { release, path: `${release}/exports.ts`, text, output: JSON.stringify(files) }
}

const sources: readonly Source[] = [
  ...sourcesOf('programs').map(withHarness),
  ...sourcesOf('usages').map((usage) => ({ ...usage, output: 'done' })),
  ...releases().map(({ name }) => exportsOf(name)),
]

/** A program that several releases document in the same words runs once. */
const runnable = sources.filter(
  ({ text, output }, at) =>
    output !== null && sources.findIndex((other) => other.text === text) === at,
)

function loadsServer({ text }: Source): boolean {
  return text.includes("from 'respcast'")
}

/** Names the compiler run of a file. `declare module` changes the types of a whole run, so a release that uses it has its own. */
function runOf({ release, path, project }: Source): string {
  if (project) return `${release} ${project}`
  if (/\.jsx?$/.test(path)) return 'javascript'
  const augments = (other: Source): boolean =>
    other.release === release && !other.project && other.text.includes('declare module')
  return sources.some(augments) ? release : 'typescript'
}

const folder = folderWith(KEY_FILES, afterAll)
const typeErrors: string[] = []

beforeAll(async () => {
  createApplication(folder, ['@tanstack', '@types/express', 'zod'])
  for (const { path, text, modules = {} } of sources) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
    for (const [name, code] of Object.entries(modules))
      writeFileSync(join(folder, dirname(path), name), code)
  }
  for (const name of new Set(sources.map(runOf))) {
    const files = sources.filter((source) => runOf(source) === name).map(({ path }) => path)
    await compile(folder, files, name !== 'javascript').catch((error: Error) => {
      typeErrors.push(error.message)
    })
  }
})

/** Makes a copy of a compiled program that has the addresses of a server. */
function addressedTo({ path }: Source, { port, httpPort }: Ports): string {
  const compiled = join(folder, 'out', path.replace(/\.\w+$/, '.js'))
  const origins = /wss:\/\/push\.example\.com|ws:\/\/127\.0\.0\.1:8080/g
  const bases =
    /https:\/\/push\.example\.com|http:\/\/127\.0\.0\.1:8080|(?<=connect\(')\/respcast(?=')/g
  const text = readFileSync(compiled, 'utf8')
    .replaceAll(/\b6380\b/g, String(port))
    .replaceAll(origins, `ws://127.0.0.1:${httpPort}`)
    .replaceAll(bases, `http://127.0.0.1:${httpPort}`)
    .replaceAll(/(port: |listen\()(3000|8080)/g, (_, before) => `${before}0`)
  const file = compiled.replace(/\.js$/, '.local.js')
  writeFileSync(file, text)
  return file
}

async function outputOf(args: readonly string[], ports: Ports): Promise<string> {
  return (await run(folder, process.execPath, args, await environmentFor(ports))).stdout.trimEnd()
}

test('the programs and exports of every release compile against the current declarations', () => {
  expect(typeErrors).toEqual([])
})

test.each(runnable.filter((source) => !loadsServer(source)))('$path runs', async (source) => {
  const server = await documentedServer(source.text, source.hasKeyPair)
  const output = await outputOf([addressedTo(source, server)], server)
  if (source.output === 'token') await expectLogin(server, output)
  else expect(output).toBe(source.output)
})

// Loading the server is most of their time, so they run one after another in one process, which must end by itself.
test('the programs that embed the server run, and every export exists at run time', async () => {
  const embedding = runnable.filter(loadsServer)
  let script = ''
  for (const source of embedding) {
    const file = addressedTo(source, { port: await freePort(), httpPort: 0 })
    script += `console.log('${source.path}'); await import(${JSON.stringify(pathToFileURL(file))})\n`
  }
  writeFileSync(join(folder, 'embedding.js'), script)
  const output = await outputOf(['embedding.js'], { port: 0, httpPort: 0 })
  // A program may turn on Fastify's logger.
  const lines = output.split('\n').filter((line) => !line.startsWith('{"level":'))
  expect(lines).toEqual(embedding.flatMap((source) => [source.path, source.output]))
})
