import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { ROOT } from '../support/process.ts'

const PYTHON = '/usr/bin/python3'
const WORKFLOWS = join(ROOT, '.github/workflows')
const WORKFLOW = join(WORKFLOWS, 'publish.yml')

interface Job {
  readonly needs?: readonly string[]
  readonly permissions?: Readonly<Record<string, string>>
  readonly steps: readonly { readonly run?: string; readonly uses?: string }[]
}

interface Workflow {
  readonly permissions: Readonly<Record<string, string>>
  readonly jobs: Readonly<Record<'test' | 'publish', Job>>
}

function readWorkflow(path = WORKFLOW): Workflow {
  // YAML 1.1 takes the key `on` for a truth value, which JSON writes as a text.
  const program = 'import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))'
  return JSON.parse(execFileSync(PYTHON, ['-c', program, path], { encoding: 'utf8' })) as Workflow
}

const commandsOf = ({ steps }: Job): string[] => steps.flatMap(({ run }) => run ?? [])

test.each(readdirSync(WORKFLOWS))('%s passes actionlint', (name) => {
  const outcome = spawnSync('actionlint', [join(WORKFLOWS, name)], { encoding: 'utf8' })
  expect(outcome).toMatchObject({ status: 0, stdout: '' })
})

test('a pull request runs every job of .ci/run', () => {
  const { jobs } = readWorkflow(join(WORKFLOWS, 'test.yml')).jobs.linux.strategy.matrix
  const listed = execFileSync(join(ROOT, '.ci/run'), ['--list'], { encoding: 'utf8' })
  expect(jobs.flatMap((names) => names.split(' '))).toEqual(listed.trim().split('\n'))
})

describe('the workflow that publishes', () => {
  test('runs all tests first, and only then may sign and write', () => {
    const { permissions, jobs } = readWorkflow()
    expect(commandsOf(jobs.test)).toContain('bash .ci/run')
    expect(jobs.publish.needs).toEqual(['test', 'release-tier'])
    expect(permissions).toEqual({ contents: 'read' })
    expect(jobs.test.permissions).toBeUndefined()
    expect(jobs.publish.permissions).toEqual({ contents: 'write', 'id-token': 'write' })
  })

  test('publishes both packages with a statement of provenance, and without a secret', () => {
    const commands = commandsOf(readWorkflow().jobs.publish)
    expect(commands.filter((command) => command.startsWith('npm publish'))).toEqual([
      'npm publish --provenance --access public ./respcast-client-*.tgz',
      'npm publish --provenance --access public ./respcast-[0-9]*.tgz',
    ])
    const text = readFileSync(WORKFLOW, 'utf8')
    expect([...text.matchAll(/secrets\.\w+/g)]).toEqual([])
  })

  test('builds the image before it publishes anything', () => {
    const steps = commandsOf(readWorkflow().jobs.publish).join('\n')
    expect(steps).toMatch(/^docker build [^]*^npm publish [^]*^gh release .*respcast-image/m)
  })

  test('writes a bill of materials with what the server installs, and nothing that only builds it', () => {
    const commands = commandsOf(readWorkflow().jobs.publish)
    const [line = ''] = commands.filter((command) => command.endsWith('> respcast.spdx.json'))
    const [command = ''] = line.split(' > ')
    const [program = '', ...args] = command.split(' ')
    const document = JSON.parse(
      execFileSync(program, args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 16 * 1024 * 1024 }),
    ) as { spdxVersion: string; packages: { name: string; versionInfo: string }[] }
    expect(document.spdxVersion).toBe('SPDX-2.3')
    const named = new Map(document.packages.map(({ name, versionInfo }) => [name, versionInfo]))
    const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
      version: string
      dependencies: Record<string, string>
      devDependencies: Record<string, string>
    }
    expect(named.get('respcast')).toBe(manifest.version)
    const lock = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
      packages: Record<string, { version: string; dev?: boolean; devOptional?: boolean }>
    }
    for (const name of Object.keys(manifest.dependencies)) {
      expect(named.get(name)).toBe(lock.packages[`node_modules/${name}`].version)
    }
    const installed = Object.entries(lock.packages)
      .filter(([path, { dev, devOptional }]) => path !== '' && !dev && !devOptional)
      .map(([path]) => path.replace(/.*node_modules\//, ''))
    expect(installed.filter((name) => !named.has(name))).toEqual([])
    expect(['vitest', 'vite', 'typescript'].filter((name) => named.has(name))).toEqual([])
  }, 120_000)
})
