import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { ROOT } from '../../support/process.ts'
import { USERS, type Application } from './application.ts'
import { runbook, type Deployment, type Setup } from './deployment.ts'
import type { Operate } from './drivers.ts'
import * as secrets from './secrets.ts'

/** What clients observe, by observer. See {@link BEFORE}. */
export type Outcome = Record<string, string>

export interface Task {
  readonly name: string
  readonly only?: Setup
  /** The servers are Fastify applications with the plugin. */
  readonly isEmbedded?: boolean
  readonly shell?: 'zsh'
  /** Runs before the servers start. Its probe is observed as `secret`. */
  readonly prepare?: (deployment: Deployment) => secrets.Probe | Promise<secrets.Probe> | void
  readonly run: (deployment: Deployment, application: Application) => Promise<unknown>
  /** The same task through the backend API. */
  readonly operate?: (operate: Operate, application: Application) => Promise<unknown>
  /** Everything that differs afterwards. */
  readonly outcome: Outcome
}

const MEMBER = { channel: 'room:7', user: '42' }

const ROOMS = 'room:7 room:8 +room:7 +room:8'

/** The same access for a user's open page, an older token and a new one. */
const user = (sub: string, access: string): Outcome =>
  Object.fromEntries(['page', 'old', 'new'].map((kind) => [`${sub} ${kind}`, access]))

/** Channels that an observer receives, and with `+` those that it can publish to. */
export const BEFORE: Outcome = {
  ...user('42', 'news:a room:7 room:8 user:42 +room:7 +room:8'),
  ...user('43', 'news:a room:7 room:8 user:43 +room:7 +room:8'),
  ...user('44', ROOMS),
  'admin password': 'old',
  'backend password': 'old',
  backend: '+news:a +room:7 __respcast__:events',
}

/** The code in the last cell of the table row that begins with a text. */
function printed(page: string, row: string): string[] {
  const lines = readFileSync(join(ROOT, 'docs', page), 'utf8').split('\n')
  const line = lines.find((each) => each.replace('[', '').startsWith(`| ${row}`))!
  return [
    ...line
      .split(' | ')
      .at(-1)!
      .matchAll(/`([^`]+)`/g),
  ].map(([, code]) => code)
}

/** Runs a row of a revocation page, with the current time as its cutoff. */
const recipe =
  (row: string, edit = (command: string) => command, page = 'reference/revocation.md') =>
  (deployment: Deployment) =>
    deployment.shell(
      printed(page, row)
        .map((command) => `admin ${edit(command).replace(/\d{13}/, String(Date.now()))}`)
        .join('\n'),
    )

const aclRecipe = (row: string) => recipe(row, undefined, 'operate/revocation.md')
const ban = recipe('Ban a user, including')
const shownName = (command: string) => command.replace('SUB 42', 'SUB jwt:42')

const rotation = (row: string, prepare: Task['prepare']): Task => ({
  name: `replace the ${row.toLowerCase()}`,
  prepare,
  run: (deployment) => deployment.shell(`${printed('operate/operations.md', row)[0]}\nreload`),
  outcome: { secret: 'new' },
})

async function untilDenied({ pages }: Application, subs: readonly string[]): Promise<void> {
  for (const { sub, page } of pages) {
    if (subs.includes(sub))
      await expect.poll(() => page.client.state.status, { timeout: 60_000 }).toBe('denied')
  }
}

export const TASKS: readonly Task[] = [
  {
    name: 'sign out',
    run: recipe('Log a user out'),
    operate: (run) => run('signOut', { user: '42' }),
    outcome: { '42 old': '' },
  },
  { name: 'ban', run: ban, operate: (run) => run('ban', { user: '42' }), outcome: user('42', '') },
  {
    name: 'ban for an hour',
    run: recipe('Ban a user for an hour'),
    operate: (run) => run('ban', { user: 'jwt:42', seconds: 3600 }),
    outcome: user('42', ''),
  },
  {
    name: 'let a timed ban end',
    run: recipe('Ban a user for an hour', (command) => command.replace('3600', '1')),
    operate: (run) => run('ban', { user: '42', seconds: 1 }),
    outcome: { '42 old': '' },
  },
  {
    name: 'lift a ban',
    run: async (deployment, application) => {
      await recipe('Ban a user, including', shownName)(deployment)
      await untilDenied(application, ['42'])
      const [list, lift] = printed('reference/revocation.md', 'Lift a ban')
      const elsewhere = `PORTS=${deployment.servers.at(-1)!.port} admin`
      const [, id] = (await deployment.shell(`${elsewhere} ${list}`)).split('\n')
      await deployment.shell(`${elsewhere} ${lift.replace('<id>', id)}`)
    },
    operate: async (run, application) => {
      await run('ban', { user: 'jwt:42' })
      await untilDenied(application, ['42'])
      await run('unban', { user: '42' })
    },
    outcome: {},
  },
  {
    name: 'remove from a room',
    run: (deployment, application) => {
      application.rooms['42'] = ['room:8']
      return recipe('Remove a member')(deployment)
    },
    operate: (run, application) => {
      application.rooms['42'] = ['room:8']
      return run('removeMember', MEMBER)
    },
    outcome: user('42', 'news:a room:8 user:42 +room:8'),
  },
  {
    name: 'mute',
    run: recipe('Mute a user'),
    operate: (run) => run('mute', { ...MEMBER, seconds: 600 }),
    outcome: user('42', 'news:a room:7 room:8 user:42 +room:8'),
  },
  {
    name: 'close a room',
    run: recipe('Close a room'),
    operate: (run) => run('closeChannel', { channel: 'room:7', seconds: 3600 }),
    outcome: {
      ...user('42', 'news:a room:8 user:42 +room:8'),
      ...user('43', 'news:a room:8 user:43 +room:8'),
      ...user('44', 'room:8 +room:8'),
    },
  },
  {
    name: 'restrict a role',
    run: aclRecipe('Restrict a role'),
    outcome: { ...user('42', `news:a ${ROOMS}`), ...user('43', `news:a ${ROOMS}`) },
  },
  {
    name: 'restrict a subject',
    run: aclRecipe('Restrict a subject'),
    outcome: user('42', 'room:7 +room:7'),
  },
  {
    name: 'restrict the backend',
    run: aclRecipe('Restrict a backend'),
    outcome: { backend: '+news:a' },
  },
  {
    name: 'delete a user',
    run: aclRecipe('Delete a user'),
    outcome: { backend: '', 'backend password': '' },
  },
  {
    name: "change the administrator's password",
    run: (deployment) => deployment.shell(runbook('admin-password')),
    outcome: { 'admin password': 'new' },
  },
  {
    name: "change the backend's password",
    run: (deployment) =>
      deployment.shell(runbook('backend-password') + runbook('old-backend-password')),
    outcome: { 'backend password': 'new' },
  },
  {
    name: 'replace a leaked token secret',
    run: async (deployment, application) => {
      await deployment.shell(runbook('leaked-secret'))
      await untilDenied(application, USERS)
      application.deploySecret()
    },
    outcome: { '42 old': '', '43 old': '', '44 old': '' },
  },
  {
    name: 'replace leaked secrets in mid-rotation',
    only: 'standalone',
    run: async (deployment, application) => {
      await deployment.shell(runbook('planned-rotation'))
      await deployment.shell(runbook('leaked-secret'))
      application.deploySecret()
    },
    outcome: { '42 old': '', '43 old': '', '44 old': '' },
  },
  {
    name: 'rotate the token secret',
    run: async (deployment, application) => {
      const ids = () =>
        Promise.all(application.pages.map(({ page }) => page.client.call('CLIENT', 'ID')))
      const [secret, connections] = [deployment.read('jwt-secret'), await ids()]
      await deployment.shell(runbook('planned-rotation'))
      application.deploySecret()
      expect(deployment.read('jwt-secret')).not.toBe(secret)
      expect(await ids()).toEqual(connections)
    },
    outcome: {},
  },
  rotation('Hook secret', secrets.hookSecret),
  rotation('Metrics token', secrets.metricsToken),
  rotation('Ticket key', secrets.ticketKey),
  rotation('Certificate', secrets.certificate),
  {
    name: 'rotate the upstream password',
    only: 'gateways',
    prepare: secrets.upstreamPassword,
    run: async (deployment) => {
      const [upstream, next] = [deployment.upstream!, secrets.newSecret()]
      await upstream.ask('ACL', 'SETUSER', 'gateways', `>${next}`)
      deployment.write('upstream-password', next)
      await upstream.ask('ACL', 'SETUSER', 'gateways', 'resetpass', `>${next}`)
    },
    outcome: { secret: 'new' },
  },
  {
    name: 'rotate the control key after a ban, and replace a disk',
    only: 'gateways',
    prepare: (deployment) => {
      const path = deployment.write('control-key', secrets.newSecret())
      deployment.configure(() => `upstream-control-key-file ${path}`)
    },
    run: async (deployment) => {
      await ban(deployment)
      const [old, next] = [deployment.read('control-key'), secrets.newSecret()]
      for (const keys of [[old, next], [next, old], [next]]) {
        deployment.write('control-key', keys.join('\n'))
        await deployment.shell('reload')
      }
      const second = deployment.servers.slice(1)
      await deployment.stop(second)
      rmSync(join(deployment.machine, 'var/lib/respcast/2/token.log'))
      await deployment.start(second)
    },
    outcome: user('42', ''),
  },
  {
    name: 'back up, lose everything, and restore',
    run: async (deployment) => {
      await ban(deployment)
      await aclRecipe('Restrict a backend')(deployment)
      await deployment.shell(runbook('backup'))
      await deployment.stop()
      await deployment.upstream?.ask('FLUSHALL')
      for (const name of ['etc', 'var'])
        rmSync(join(deployment.machine, name), { recursive: true, force: true })
      mkdirSync(deployment.folder, { recursive: true })
      await deployment.shell(runbook('restore'))
      await deployment.start()
    },
    outcome: { ...user('42', ''), backend: '+news:a' },
  },
]
