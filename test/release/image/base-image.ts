import { cpSync, existsSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { run, SHELL } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'

const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'

/**
 * Makes an image store whose only image stands in for the Dockerfile's base: a minimal Debian with the same Node.js.
 *
 * @returns The environment of a shell in which `docker` uses that store.
 */
export async function storeWithBaseImage(folder) {
  const dockerfile = readFileSync(join(ROOT, 'deploy/Dockerfile'), 'utf8')
  const [, name, node, debian] = /^FROM (node:(\d+)-(\w+)-slim)/m.exec(dockerfile)
  const PATH = join(import.meta.dirname, 'bin') + delimiter + SHELL['PATH']
  const env = { ...SHELL, PATH, IMAGE_STORE: folder }
  const sh = async (program, ...args) =>
    (await run(folder, program, args, env, 600_000)).stdout.trim()

  const container = await sh('docker', 'from', 'scratch')
  const root = await sh('docker', 'mount', container)
  await sh('debootstrap', '--variant=minbase', debian, root)
  // Each container is a copy of the image.
  for (const path of ['var/cache/apt', 'usr/share/doc', 'usr/share/locale'])
    rmSync(join(root, path), { recursive: true })
  const conda = ['--yes', '--quiet', '--override-channels', '--channel', 'conda-forge']
  await sh('micromamba', 'create', ...conda, '--prefix', `${root}/opt/node`, `nodejs=${node}`)
  for (const program of ['node', 'npm'])
    symlinkSync(`/opt/node/bin/${program}`, `${root}/usr/local/bin/${program}`)
  // The build uses this machine's registry, and trusts what it trusts.
  if (existsSync(CERTIFICATES)) cpSync(CERTIFICATES, root + CERTIFICATES)
  const variables = [
    'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    `NODE_EXTRA_CA_CERTS=${CERTIFICATES}`,
    `npm_config_registry=${await sh('npm', 'config', 'get', 'registry')}`,
  ]
  const config = variables.flatMap((variable) => ['--env', variable])
  await sh('docker', 'config', ...config, '--cmd', 'node', container)
  await sh('docker', 'commit', '--rm', container, name)
  return env
}
