// Follows the guide once in a new application of each framework. Each test then runs a copy.

import { appendFileSync, cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { ROOT } from '../../support/process.ts'
import { run } from '../../support/programs/packaged.ts'
import { findProgram } from '../../support/programs/programs.ts'
import { add, addBlocks, addFixture, edit } from './assemble.ts'
import { commandsOf, GUIDE, inlineCode } from './guide.ts'

export const EXAMPLE = join(ROOT, 'web/examples/django')

/** Django and Celery share an environment. */
export const python = () => join(dirname(realpathSync(findProgram('celery'))), 'python')

export const DJANGO_ENV = { DJANGO_SETTINGS_MODULE: 'shop.settings' }

const HTMX = 'node_modules/htmx-2/dist/htmx.min.js'
const ELEMENT = 'dist/client/element.js'
const STYLE = 'web/examples/django/teams/static/style.css'

/** Copies the new application that a variable names. */
function copyGiven(variable, folder) {
  const given = process.env[variable]
  if (!given)
    throw new Error(`Set ${variable} to the folder of a new application, or run .ci/frameworks`)
  cpSync(given, folder, { recursive: true, verbatimSymlinks: true })
}

function copyFiles(folder, files) {
  for (const [name, source] of Object.entries(files)) cpSync(join(ROOT, source), join(folder, name))
}

const RECIPES = {
  // example.test.ts shows that the app `teams` has the guide's code.
  async Django(folder) {
    await run(folder, python(), ['-m', 'django', 'startproject', 'shop', '.'])
    const filter = (path) => !path.endsWith('settings.py')
    cpSync(join(EXAMPLE, 'teams'), join(folder, 'teams'), { recursive: true, filter })
    copyFiles(join(folder, 'teams/static'), { 'respcast.js': ELEMENT, 'htmx.js': HTMX })
    appendFileSync(
      join(folder, 'shop/settings.py'),
      `INSTALLED_APPS += ["teams"]
ROOT_URLCONF = "teams.urls"
LOGIN_URL = LOGOUT_REDIRECT_URL = "/login/"
LOGIN_REDIRECT_URL = "/teams/1/"
`,
    )
    const env = { ...process.env, ...DJANGO_ENV, REDIS_URL: 'redis://127.0.0.1:1' }
    for (const command of ['migrate', 'seed'])
      await run(folder, python(), ['manage.py', command], env)
  },

  async Rails(folder) {
    copyGiven('RESPCAST_TEST_RAILS', folder)
    const shell = (line) => run(folder, 'sh', ['-c', line])
    for (const line of [inlineCode('bin/rails generate'), ...commandsOf('gems')]) await shell(line)
    addFixture(folder, 'rails')
    addBlocks(folder, GUIDE, 'Rails')
    add(folder, 'config/routes.rb', inlineCode('post "token"'))
    for (const callback of ['after_commit {', 'after_update {'])
      add(folder, 'app/models/membership.rb', inlineCode(callback))
    copyFiles(folder, { 'public/respcast.js': ELEMENT, 'app/assets/stylesheets/live.css': STYLE })
    await shell('bin/rails db:prepare')
    await shell('RAILS_ENV=production bin/rails db:prepare assets:precompile')
  },

  async Laravel(folder) {
    copyGiven('RESPCAST_TEST_LARAVEL', folder)
    addFixture(folder, 'laravel')
    addBlocks(folder, GUIDE, 'Laravel')
    add(folder, 'routes/web.php', inlineCode("Route::post('/token'"))
    edit(join(folder, 'bootstrap/app.php'), /(?<=withRouting\(\n)/, inlineCode('channels: '))
    copyFiles(join(folder, 'public'), {
      'respcast.js': ELEMENT,
      'htmx.js': HTMX,
      'style.css': STYLE,
    })
    await run(folder, 'php', ['artisan', 'migrate'])
  },
}

/** Provides the folder of each application, or the error that fails its tests. */
export default async function setup(project) {
  const root = mkdtempSync(join(tmpdir(), 'respcast-applications-'))
  const follow = async ([name, recipe]) => {
    const folder = join(root, name)
    mkdirSync(folder)
    const error = await recipe(folder).catch(String)
    return [name, { folder, error }]
  }
  const applications = await Promise.all(Object.entries(RECIPES).map(follow))
  project.provide('applications', Object.fromEntries(applications))
  return () => rmSync(root, { recursive: true, force: true })
}
