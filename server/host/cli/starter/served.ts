// Finds out whether a web server would serve the folder of `respcast init`: its secrets, and later the server's state.

import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { readRegularFile } from '../../../foundation/config/files.ts'

const VITE_CONFIGS = ['vite', 'svelte', 'nuxt', 'astro', 'react-router'].flatMap((tool) =>
  ['js', 'mjs', 'cjs', 'ts', 'mts', 'cts'].map((extension) => `${tool}.config.${extension}`),
)

/** A script of package.json, for a project that needs no configuration file. */
const VITE_SCRIPT = /:\s*"(?:[^"]* )?(?:vite|nuxt|nuxi|astro)[ "]/

/** How deep a workspace is searched for its packages, as in `apps/shop/web`. */
const PACKAGE_DEPTH = 3

/**
 * Explains why a web server is likely to serve the files of a folder, with the remedy.
 *
 * @param folder An absolute path, which need not exist.
 */
export function servedProblem(folder: string): string | undefined {
  // A server follows links, so both the path as given and its target count.
  const existing = ancestorsOf(folder).find((path) => existsSync(path)) ?? folder
  const real = join(realpathSync(existing), folder.slice(existing.length))
  const ancestors = [...new Set([folder, real].flatMap((path) => ancestorsOf(path).toReversed()))]
  const root = ancestors.find(isServedByVite)
  const assets = ancestors.find((path) => ['public', 'static'].includes(basename(path)))
  const outside = root ?? assets
  if (outside === undefined) return undefined
  const problem = assets
    ? `${assets} is a folder of public files, so your site would serve the secrets to anyone`
    : `Vite's development server serves every file in ${root}, and would serve the secrets`
  return `${problem}; no files were written. Choose a folder outside it: respcast init ${join(dirname(outside), 'realtime')}`
}

/** Starts with the path itself. */
function ancestorsOf(path: string): string[] {
  return dirname(path) === path ? [path] : [path, ...ancestorsOf(dirname(path))]
}

/** Under `/@fs/`, Vite serves its whole workspace, or else the folder of the nearest package.json. */
function isServedByVite(folder: string): boolean {
  if (isViteProject(folder)) return true
  if (isWorkspace(folder)) return subfoldersOf(folder, PACKAGE_DEPTH).some(isViteProject)
  return (
    isPackage(folder) &&
    subfoldersOf(folder, 1).some((each) => !isPackage(each) && isViteProject(each))
  )
}

function subfoldersOf(folder: string, depth: number): string[] {
  if (depth === 0) return []
  try {
    return readdirSync(folder, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !/^\.|^node_modules$/.test(entry.name))
      .map(({ name }) => join(folder, name))
      .flatMap((path) => [path, ...subfoldersOf(path, depth - 1)])
  } catch {
    // Vite could not read it either.
    return []
  }
}

function isPackage(folder: string): boolean {
  return existsSync(join(folder, 'package.json'))
}

function isWorkspace(folder: string): boolean {
  return (
    ['pnpm-workspace.yaml', 'lerna.json'].some((name) => existsSync(join(folder, name))) ||
    ['package.json', 'deno.json'].some((name) =>
      /"workspaces?"\s*:/.test(readRegularFile(join(folder, name))),
    )
  )
}

function isViteProject(folder: string): boolean {
  const manifest = readRegularFile(join(folder, 'package.json'))
  return (
    VITE_CONFIGS.some((name) => existsSync(join(folder, name))) ||
    VITE_SCRIPT.test(manifest) ||
    // `npx vite` needs neither. Without a page, Vite is only there for tests.
    (/"vite"\s*:/.test(manifest) && existsSync(join(folder, 'index.html')))
  )
}
