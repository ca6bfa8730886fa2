// The manual's samples, each in an application with the same users, team and URLs.

import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inject } from 'vitest'
import { run } from '../../support/programs/packaged.ts'
import { addBlocks, addFixture, edit } from './assemble.ts'
import { commandsOf, inlineCode } from './guide.ts'
import { DJANGO_ENV, python } from './new-applications.ts'

function copyApplication(name, folder) {
  const { folder: source, error } = inject('applications')[name]
  if (error) throw new Error(error)
  cpSync(source, folder, { recursive: true, verbatimSymlinks: true })
}

function assemble(folder, name, section) {
  addFixture(folder, name)
  addBlocks(folder, 'docs/guides/token-routes.md', section)
}

/** Runs SQL in an application's database. @returns The rows. */
export async function query(database, sql) {
  const program = `import json, sqlite3, sys
db = sqlite3.connect(sys.argv[2], timeout=20)
*script, last = sys.argv[1].rstrip("; \\n").split(";")
db.executescript(";".join(script))
print(json.dumps(db.execute(last).fetchall()))
db.commit()`
  return JSON.parse((await run(tmpdir(), python(), ['-c', program, sql, database])).stdout)
}

const LOGIN = { page: '/login/', field: 'username', button: 'Log in', nameOf: (user) => user }

const PLAIN = { channels: 'team:*', channel: (id) => `team:${id}`, login: LOGIN }

/**
 * - `route` and `layout`: the files with the token's lifetime and the meta tag.
 * - `programs`: the web server and the worker.
 * - `script`: the command for a piece of code, such as those of `code`.
 * - `cacheInRedis`: changes the default cache to Redis.
 */
export const FRAMEWORKS = {
  Django: {
    ...PLAIN,
    csrf: ['csrftoken', 'X-CSRFToken'],
    route: 'teams/tokens.py',
    layout: 'teams/templates/base.html',
    database: 'db.sqlite3',
    tasks: 'teams_task',
    sessions: 'django_session',
    env: DJANGO_ENV,
    install: (folder) => copyApplication('Django', folder),
    cacheInRedis: (folder, { REDIS_URL }) =>
      appendFileSync(
        join(folder, 'shop/settings.py'),
        `CACHES = {"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": "${REDIS_URL}"}}`,
      ),
    programs: (port) => [
      [python(), 'manage.py', 'runserver', '--noreload', `127.0.0.1:${port}`],
      [python(), '-m', 'celery', '-A', 'teams', 'worker', '--pool=threads', '--without-mingle'],
    ],
    script: (code) => [python(), 'manage.py', 'shell', '-c', code],
    code: {
      clearCache: 'from django.core.cache import cache; cache.clear()',
      reassignMembership: 'row = Membership.objects.get(user_id=2); row.user_id = 1; row.save()',
      rollBackRemoval: `from django.db import transaction
with transaction.atomic():
    Membership.objects.filter(user_id=1).delete()
    transaction.set_rollback(True)`,
    },
  },
  Rails: {
    ...PLAIN,
    login: {
      page: '/session/new',
      action: '/session',
      field: 'email_address',
      button: 'Sign in',
      nameOf: (user) => `${user}@example.com`,
    },
    route: 'app/controllers/tokens_controller.rb',
    layout: 'app/views/layouts/application.html.erb',
    database: 'storage/production.sqlite3',
    tasks: 'tasks',
    sessions: 'sessions',
    env: { RAILS_ENV: 'production' },
    hasChildren: true,
    install: (folder) => copyApplication('Rails', folder),
    cacheInRedis: (folder) =>
      edit(
        join(folder, 'config/environments/production.rb'),
        ':solid_cache_store',
        ':redis_cache_store',
      ),
    programs: (port) => [
      ['ruby', 'bin/rails', 'server', '-b', '127.0.0.1', '-p', `${port}`],
      ['ruby', 'bin/jobs'],
    ],
    script: (code) => ['ruby', 'bin/rails', 'runner', code],
    code: {
      clearCache: 'Rails.cache.clear',
      reassignMembership: 'Membership.find_by(user_id: 2).update!(user_id: 1)',
      rollBackRemoval:
        'Membership.transaction { Membership.find_by(user_id: 1).destroy; raise ActiveRecord::Rollback }',
    },
  },
  Laravel: {
    login: LOGIN,
    channels: /'(.*)'/.exec(inlineCode("--channels 'laravel"))[1],
    channel: (id) => `laravel-database-private-team.${id}`,
    csrf: ['XSRF-TOKEN', 'X-XSRF-TOKEN'],
    route: 'app/Http/Controllers/TokenController.php',
    layout: 'resources/views/team.blade.php',
    database: 'database/database.sqlite',
    tasks: 'tasks',
    sessions: 'sessions',
    hasChildren: true,
    /** It gets no variables but those of its `.env`. */
    hasDotenv: true,
    async install(folder, { RESPCAST_URL, REDIS_URL }, printedByInit) {
      copyApplication('Laravel', folder)
      edit(join(folder, 'config/database.php'), "'DEFERRED'", inlineCode("'IMMEDIATE'"))
      writeFileSync(join(folder, 'respcast.env'), printedByInit)
      await run(folder, 'sh', ['-c', commandsOf('dotenv').join('\n')])
      edit(join(folder, '.env'), 'http://localhost:8080', RESPCAST_URL)
      edit(join(folder, '.env'), 'REDIS_PORT=6379', `REDIS_PORT=${new URL(REDIS_URL).port}`)
    },
    cacheInRedis: (folder) =>
      appendFileSync(join(folder, '.env'), 'CACHE_STORE=redis\nREDIS_CACHE_DB=0\n'),
    logOf: (folder) =>
      readFileSync(join(folder, 'storage/logs/laravel.log'), { encoding: 'utf8', flag: 'a+' }),
    // Only with `--no-reload` does its server get the variables that shift the clock.
    programs: (port, isSkewed) => [
      ['php', 'artisan', 'serve', `--port=${port}`, ...(isSkewed ? ['--no-reload'] : [])],
      ['php', 'artisan', 'queue:work', '--sleep=0.2'],
    ],
    script: (code) => ['php', 'artisan', 'tinker', '--execute', code],
    code: {
      clearCache: "Artisan::call('cache:clear');",
      reassignMembership: "App\\Models\\Membership::find(2)->update(['user_id' => 1]);",
      rollBackRemoval:
        'DB::beginTransaction(); App\\Models\\Membership::find(1)->delete(); DB::rollBack();',
    },
  },
}

export const BACKENDS = {
  ...FRAMEWORKS,
  Go: {
    ...PLAIN,
    async install(folder) {
      assemble(folder, 'go', 'Go')
      const env = {
        ...process.env,
        GO111MODULE: 'off',
        GOPATH: '/usr/share/gocode',
        GOCACHE: join(tmpdir(), 'respcast-go-cache'),
      }
      await run(folder, 'go', ['build', '-o', 'app', '.'], env)
    },
    programs: () => [['./app']],
  },
}
