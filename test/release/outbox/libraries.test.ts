import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { startRelay, usePostgres } from '../../support/outbox/bed.ts'
import { pinned, run, SHELL } from '../../support/programs/packaged.ts'
import { TSC } from '../../support/programs/tsc.ts'
import { installPacked } from '../packages/install-packed.ts'

const GUIDE = 'docs/guides/outbox.md'

const newDatabase = usePostgres()

/** For each library: its imports and `transaction(work)`, which rolls back if `work` throws. */
const LIBRARIES = {
  pg: `import pg from 'pg'
    const pool = new pg.Pool({ connectionString: url })
    const transaction: Transaction = async (work) => {
      const tx = await pool.connect()
      await tx.query('begin')
      await work(tx).then(() => tx.query('commit'), () => tx.query('rollback'))
      tx.release()
    }`,
  postgres: `import postgres from 'postgres'
    const sql = postgres(url)
    const transaction: Transaction = (work) => sql.begin((tx) => work(tx))`,
  drizzle: `import { drizzle } from 'drizzle-orm/node-postgres'
    const db = drizzle(url)
    const transaction: Transaction = (work) => db.transaction((tx) => work(tx))`,
  prisma: `import { PrismaPg } from '@prisma/adapter-pg'
    import { PrismaClient } from './generated/client.ts'
    const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) })
    const transaction: Transaction = (work) => prisma.$transaction((tx) => work(tx))`,
  prisma8: `import postgres from '@prisma/orm-postgres/runtime'
    import { contractFromJson } from '@prisma/orm-postgres/static'
    import type { Contract } from './contract.d.ts'
    import json from './contract.json' with { type: 'json' }
    const db = postgres({ contract: contractFromJson<Contract>(json), url })
    const transaction: Transaction = (work) => db.transaction((tx) => work(tx))`,
  kysely: `import { Kysely, PostgresDialect } from 'kysely'
    import pg from 'pg'
    const pool = new pg.Pool({ connectionString: url })
    const db = new Kysely<{ tickets: { id: number } }>({ dialect: new PostgresDialect({ pool }) })
    const transaction: Transaction = (work) => db.transaction().execute((tx) => work(tx))`,
  knex: `import knex from 'knex'
    const db = knex({ client: 'pg', connection: url })
    const transaction: Transaction = (work) => db.transaction((tx) => work(tx))`,
}

const programOf = (name: string) => `import { outbox } from './${name}.ts'
  type Transaction = (work: (tx: Parameters<typeof outbox.in>[0]) => Promise<void>) => Promise<unknown>
  const url = process.argv[2]
  ${LIBRARIES[name]}
  await transaction(async (tx) => {
    await outbox.in(tx).publish('news', 'rolled back')
    void outbox.in(tx).publish('news', 'not awaited, and rolled back')
    throw new Error('rollback')
  }).catch(() => {})
  await transaction(async (tx) => {
    await outbox.in(tx).publish('news', 'it\\'s ? $1 \\0 é')
    await outbox.in(tx).recheck('bob')
    await outbox.in(tx).publish('news', 'last')
  })
  process.exit()`

const TYPED = `import { createOutbox, defineChannels, payload } from 'respcast/backend'
  import type { PoolClient } from 'pg'
  const channels = defineChannels({
    'ticket:{id}': { schema: payload<{ id: number }>() },
    'room:{id}': { events: { typing: payload<string>() } },
  })
  export const outbox = createOutbox({ channels, write: (tx: PoolClient, call) => tx.query(call) })
  export async function use(tx: PoolClient) {
    await outbox.in(tx).publish(\`ticket:\${7}\`, { id: 7 })
    await outbox.in(tx).emit('room:1', 'typing', 'ann', { except: 'tab' })
    await outbox.in(tx).signOut(42, { message: 'Bye' })
    // @ts-expect-error
    await outbox.in(tx).publish('ticket:7', { id: '7' })
    // @ts-expect-error
    await outbox.in(tx).publish('other', { id: 7 })
    // @ts-expect-error
    await outbox.in(tx).emit('room:1', 'waving', 'ann')
    // @ts-expect-error
    await outbox.in(tx).recheck('bob', { beforeMs: 1 })
    // @ts-expect-error
    outbox.in('no transaction')
  }`

const folder = folderWith(
  {
    'typed.ts': TYPED,
    'contract.prisma': `// use prisma-8
      capabilities {
        +postgres15
        +postgresDriver
      }
      model Ticket {
        id Int @id
      }`,
    'schema.prisma': `generator client {
      provider = "prisma-client"
      output = "./generated"
      importFileExtension = "ts"
    }
    datasource db {
      provider = "postgresql"
    }
    model Ticket {
      id Int @id
    }`,
  },
  afterAll,
)

beforeAll(async () => {
  const prisma = ['prisma@8', 'prisma7@npm:prisma@7', '@prisma/client@7', '@prisma/adapter-pg@7']
  const others = ['pg', 'postgres', 'drizzle-orm', 'kysely', 'knex']
  await installPacked(folder, [...prisma, ...others, ...pinned('@types/node', '@types/pg')])
  // Prisma's command line needs the very version that it depends on, and a newer one can be released first.
  const { dependencies } = JSON.parse(
    readFileSync(join(folder, 'node_modules/prisma/package.json'), 'utf8'),
  )
  const orm = '@prisma/orm-postgres'
  await run(folder, 'npm', [
    'install',
    '--ignore-scripts',
    '--save-exact',
    `${orm}@${dependencies[orm]}`,
  ])
  // Only migrations need the engine, which Prisma would download.
  const offline = {
    PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false',
    CHECKPOINT_DISABLE: '1',
    DO_NOT_TRACK: '1',
  }
  const cli = (name: string, ...args: string[]) => {
    const root = join(folder, 'node_modules', name)
    const { bin } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
    return run(folder, process.execPath, [join(root, bin.prisma), ...args], {
      ...SHELL,
      ...offline,
    })
  }
  await cli('prisma7', 'generate')
  // Prisma 7 would reject this file.
  writeFileSync(
    join(folder, 'prisma.config.ts'),
    `import { defineConfig } from '@prisma/orm-postgres/config'
    import { definePrismaConfig } from 'prisma/config'
    export default definePrismaConfig({ orm: defineConfig({ contract: './contract.prisma' }) })`,
  )
  await cli('prisma', 'contract', 'emit')
  for (const name of Object.keys(LIBRARIES)) {
    writeFileSync(join(folder, `${name}.ts`), namedBlock(GUIDE, `${name}.ts`))
    writeFileSync(join(folder, `use-${name}.ts`), programOf(name))
  }
})

test('the samples and the declared channels pass the type checker', async () => {
  const flags =
    '--strict --skipLibCheck --noEmit --allowImportingTsExtensions --module nodenext --types node'
  const files = ['typed.ts', ...Object.keys(LIBRARIES).map((name) => `use-${name}.ts`)]
  expect((await run(folder, process.execPath, [TSC, ...flags.split(' '), ...files])).stdout).toBe(
    '',
  )
})

test.each(Object.keys(LIBRARIES))('%s publishes a commit, and no rollback', async (name) => {
  const { url } = await newDatabase()
  const relay = await startRelay(url)
  const [ann, bob] = [await relay.page('ann'), await relay.page('bob')]
  await run(folder, process.execPath, [`use-${name}.ts`, url])
  await expect.poll(() => ann.messages).toEqual(["it's ? $1 \0 é", 'last'])
  expect(bob.messages).not.toContain('last')
})

/** What each sample takes from its framework. `URL` stands for the database. */
const FRAMEWORKS = {
  'django.py': [
    '/usr/bin/python3',
    `import json, django
from urllib.parse import urlsplit
from django.conf import settings
url = urlsplit("URL")
settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": url.path[1:],
    "USER": url.username, "PASSWORD": url.password, "HOST": url.hostname, "PORT": url.port}})
django.setup()
from django.db import connection, models, transaction
class Ticket(models.Model):
    team = models.TextField()
    class Meta:
        app_label = "desk"
        db_table = "tickets"
ticket = Ticket(team="support")
`,
  ],
  'rails.rb': [
    '/usr/bin/ruby',
    `require "active_record"
    ActiveRecord::Base.establish_connection("URL")
    class Ticket < ActiveRecord::Base; end
    ticket = Ticket.new(team: "support")
    `,
  ],
  'laravel.php': [
    'php',
    `<?php
    require 'Illuminate/Database/autoload.php';
    use Illuminate\\Database\\Capsule\\Manager as DB;
    $database = new DB;
    $database->addConnection(['url' => 'URL']);
    $database->setAsGlobal();
    $database->bootEloquent();
    class Ticket extends Illuminate\\Database\\Eloquent\\Model { public $timestamps = false; }
    $ticket = new Ticket;
    $ticket->team = 'support';
    `,
  ],
}

test.each(Object.keys(FRAMEWORKS))('%s publishes', async (name) => {
  const { url, query } = await newDatabase()
  await query('create table tickets (id serial primary key, team text)')
  const page = await (await startRelay(url)).page('ann', 'team:support:tickets')
  const [program, setup] = FRAMEWORKS[name]
  writeFileSync(join(folder, `use-${name}`), setup.replace('URL', url) + namedBlock(GUIDE, name))
  await run(folder, program, [`use-${name}`])
  await expect.poll(() => page.messages.map((text) => JSON.parse(text))).toEqual([{ id: 1 }])
})
