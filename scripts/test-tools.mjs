// The programs that each test tier needs besides Node.js.
// `node scripts/test-tools.mjs debian|conda <tier>...` prints the packages that are missing, for .ci/install.
import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, readdirSync } from 'node:fs'
import { delimiter, dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'

const output = (program, ...args) => {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8' })
  return status === 0 ? stdout : undefined
}
const runs = (program, ...args) => output(program, ...args) !== undefined
const isOnPath = (name) => findProgram(name) !== undefined

function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** The path of the first of these programs that is on `PATH`. */
export function findProgram(...names) {
  const folders = (process.env.PATH ?? '').split(delimiter)
  return names.flatMap((name) => folders.map((folder) => resolve(folder, name))).find(isExecutable)
}

const program = (name, debian = name) => ({ name, isPresent: () => isOnPath(name), debian })
const file = (path, debian) => ({ name: path, isPresent: () => existsSync(path), debian })
const conda = (name) => ({ name, isPresent: () => isOnPath(name), conda: name })
const python = (module, debian) => ({
  name: `Python's ${module}`,
  isPresent: () => runs('/usr/bin/python3', '-c', `import ${module}`),
  debian,
})

/** Servers that can be an upstream, in order of preference. */
const UPSTREAMS = ['valkey-server', 'redis-server']

/** The server of the tests: `RESPCAST_TEST_UPSTREAM`, or else the first that is installed. */
export function chooseUpstream() {
  const asked = process.env.RESPCAST_TEST_UPSTREAM
  if (!asked) return UPSTREAMS.find(isOnPath) ?? UPSTREAMS[0]
  if (UPSTREAMS.includes(asked)) return asked
  throw new TypeError(`RESPCAST_TEST_UPSTREAM is "${asked}", expected ${UPSTREAMS.join(' or ')}`)
}

/** The version of a server, such as `8.0.1`, or an empty string if it is not installed. */
export function versionOf(server) {
  return /v=([\d.]+)/.exec(output(server, '--version') ?? '')?.[1] ?? ''
}

/** Compares versions number by number. The result is negative if `a` is older. */
export function compareVersions(a, b) {
  const [left, right] = [a, b].map((version) => version.split('.').map(Number))
  return [0, 1, 2].map((at) => (left[at] ?? 0) - (right[at] ?? 0)).find(Boolean) ?? 0
}

/** The path of the browser: `CHROMIUM_PATH`, or else the one on `PATH`. */
export function findChromium() {
  const named = process.env.CHROMIUM_PATH
  return named ? findProgram(named) : findProgram('chromium', 'chromium-browser', 'google-chrome')
}

/** The folder of PostgreSQL's server programs. Debian keeps them off `PATH`, in a folder for each version. */
export function findPostgres() {
  const debian = '/usr/lib/postgresql'
  const versions = existsSync(debian) ? readdirSync(debian).sort(compareVersions).reverse() : []
  const initdb = findProgram(...versions.map((each) => `${debian}/${each}/bin/initdb`), 'initdb')
  return initdb && dirname(initdb)
}

const VALKEY = { debian: 'valkey-server valkey-tools', conda: 'valkey-server', brew: 'valkey' }

const upstream = {
  name: 'Valkey or Redis, with its cli and benchmark programs',
  isPresent: () =>
    ['server', 'cli', 'benchmark'].every((kind) =>
      isOnPath(chooseUpstream().replace('server', kind)),
    ),
  ...VALKEY,
}

const oracle = {
  name: 'Valkey, or Redis 7.2 or later, to compare replies with',
  isPresent: () => compareVersions(versionOf(chooseUpstream()), '7.2') >= 0,
  ...VALKEY,
}

const chromium = {
  name: 'Chromium, on PATH or in CHROMIUM_PATH',
  isPresent: () => findChromium() !== undefined,
  debian: 'chromium chromium-headless-shell',
}

const engines = [
  chromium,
  program('chromedriver', 'chromium-driver'),
  program('firefox-esr'),
  conda('geckodriver'),
  program('WebKitWebDriver', 'webkit2gtk-driver'),
  program('Xvfb', 'xvfb'),
]

const redis = program('redis-server', 'redis-server redis-tools')

const jemalloc = {
  name: 'jemalloc',
  isPresent: () => output('/sbin/ldconfig', '-p')?.includes('libjemalloc.so.2') === true,
  debian: 'libjemalloc2',
}

/** The path of PgBouncer. Debian's is on the `PATH` of root only. */
export function findPgBouncer() {
  return findProgram('pgbouncer', '/usr/sbin/pgbouncer')
}

const pgBouncer = {
  name: 'PgBouncer',
  isPresent: () => findPgBouncer() !== undefined,
  debian: 'pgbouncer',
  conda: 'pgbouncer',
  brew: 'pgbouncer',
}

const postgres = {
  name: 'PostgreSQL',
  isPresent: () => findPostgres() !== undefined,
  debian: 'postgresql',
  conda: 'postgresql',
  brew: 'postgresql',
}

const others = [
  chromium,
  program('valkey-server', VALKEY.debian),
  redis,
  file('/etc/redis', 'redis-server'),
  file('/etc/valkey', 'valkey-server'),
  ...['git', 'curl', 'openssl', 'zsh', 'fish', 'haproxy', 'caddy', 'prometheus'].map((name) =>
    program(name),
  ),
  program('gunicorn'),
  program('nginx', 'nginx-light'),
  file('/usr/lib/nginx/modules/ngx_stream_module.so', 'libnginx-mod-stream'),
  file('/usr/lib/nginx/modules/ngx_nchan_module.so', 'libnginx-mod-nchan'),
  program('systemd-analyze', 'systemd'),
  program('taskset', 'util-linux'),
  program('cc', 'gcc libc6-dev'),
  file('/usr/include/hiredis/hiredis.h', 'libhiredis-dev'),
  file('/usr/include/openssl/ssl.h', 'libssl-dev'),
  ...['flask', 'redis', 'yaml'].map((module) => python(module, `python3-${module}`)),
  program('javac', 'default-jdk-headless'),
  program('go', 'golang-go'),
  jemalloc,
  ...['actionlint', 'docker-compose', 'traefik'].map(conda),
]

const phpExtension = (name, debian) => ({
  name: `PHP's ${name}`,
  isPresent: () => runs('php', '--ri', name),
  debian,
})

const backends = [
  chromium,
  upstream,
  program('nginx', 'nginx-light'),
  // Debian 12 has Django 3.2.
  { ...conda('celery'), conda: 'celery+django+pyjwt+redis-py+requests' },
  program('faketime'),
  // For .ci/frameworks. Rails 8.1 and Laravel 13 need the Ruby and PHP of Debian 13.
  program('bundle', 'ruby-dev ruby-bundler build-essential libyaml-dev'),
  program('php', 'php-cli php-curl php-mbstring php-xml composer unzip'),
  phpExtension('redis', 'php-redis'),
  phpExtension('pdo_sqlite', 'php-sqlite3'),
  program('go', 'golang-go'),
  file('/usr/share/gocode/src/github.com/golang-jwt/jwt/v5', 'golang-github-golang-jwt-jwt-v5-dev'),
]

const outbox = [
  chromium,
  upstream,
  postgres,
  program('psql', 'postgresql-client'),
  ...['django', 'psycopg2'].map((module) => python(module, `python3-${module}`)),
  {
    name: 'Active Record with pg',
    isPresent: () => runs('/usr/bin/ruby', '-ractive_record', '-rpg', '-e', ''),
    debian: 'ruby-activerecord ruby-pg',
  },
  phpExtension('pdo_pgsql', 'php-cli php-pgsql'),
  file('/usr/share/php/Illuminate/Database/autoload.php', 'php-illuminate-database'),
]

const image = [
  upstream,
  ...['buildah', 'debootstrap', 'git'].map((name) => program(name)),
  program('nginx', 'nginx-light'),
  conda('docker-compose'),
]

/** By tier, or by the project or job that needs less than its tier. */
const TOOLS = {
  fleet: [upstream, oracle, postgres, pgBouncer],
  'fleet:access': [upstream],
  'fleet:gateways': [upstream],
  'fleet:outbox': [upstream, postgres, pgBouncer],
  browser: [chromium, program('python3')],
  release: [...engines, ...others, postgres, pgBouncer, ...backends, ...outbox, ...image],
  'release:backends': backends,
  'release:image': image,
  'release:docs': others,
  'release:tools': [...others, postgres],
  'release:languages': others,
  'release:packages': others,
  'release:upgrade': [chromium, upstream, program('git')],
  'release:hosts': [upstream, chromium, program('git'), program('ps', 'procps')],
  'release:stacks': [upstream, chromium, program('prometheus')],
  'release:access': [upstream, program('curl'), program('zsh')],
  'release:built': [],
  'release:properties': [],
  'release:outbox': outbox,
  'release:redis': [redis, postgres, pgBouncer],
  'release:soak': [jemalloc, program('taskset', 'util-linux')],
  'release:browser': [chromium, upstream, program('python3')],
  'release:engines': engines,
}

function missingTools(project) {
  const tools = TOOLS[project] ?? TOOLS[project.split(':')[0]] ?? []
  return tools.filter(({ isPresent }) => !isPresent())
}

const packagesOf = (tools, source) =>
  [...new Set(tools.flatMap((tool) => tool[source]?.split(' ') ?? []))].join(' ')

/** Names the tools that a project lacks and the commands that install them. Empty if it lacks none. */
export function describeMissingTools(project) {
  const missing = missingTools(project)
  if (missing.length === 0) return ''
  const [tier] = project.split(':')
  const commands = [
    { source: 'debian', label: 'Debian', commandFor: () => `sudo .ci/install ${tier}` },
    {
      source: 'conda',
      label: 'conda-forge',
      commandFor: (packages) =>
        `micromamba install -c conda-forge ${packages.replaceAll('+', ' ')}`,
    },
    { source: 'brew', label: 'Homebrew', commandFor: (packages) => `brew install ${packages}` },
  ].flatMap(({ source, label, commandFor }) => {
    const packages = packagesOf(missing, source)
    return packages === '' ? [] : [`  ${label}: ${commandFor(packages)}`]
  })
  return [
    `The ${tier} tier needs:`,
    ...missing.map(({ name }) => `  ${name}`),
    'Install with:',
    ...commands,
  ].join('\n')
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [source, ...tiers] = process.argv.slice(2)
  if (!['debian', 'conda'].includes(source) || !tiers.every((tier) => Object.hasOwn(TOOLS, tier))) {
    console.error('usage: test-tools.mjs debian|conda [fleet] [browser] [release]')
    process.exit(2)
  }
  // Debian's build comes first where both have one.
  const missing = tiers.flatMap(missingTools).filter((tool) => source === 'debian' || !tool.debian)
  console.log(packagesOf(missing, source))
}
