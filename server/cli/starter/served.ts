import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { readRegularFile } from '../../config/files.ts'

const VITE_CONFIGS = ['vite', 'svelte', 'nuxt', 'astro', 'react-router'].flatMap((tool) =>
  ['js', 'mjs', 'cjs', 'ts', 'mts', 'cts'].map((extension) => `${tool}.config.${extension}`),
)

/** A script of package.json, for a project that needs no configuration file. */
const VITE_SCRIPT = /:\s*"(?:[^"]* )?(?:vite|nuxt|nuxi|astro)[ "]/

/** A warning if a web server is likely to serve the files of a folder. */
export function servedWarning(folder: string): string | undefined {
  const ancestors = ancestorsOf(folder).toReversed()
  const project = ancestors.find(isViteProject)
  const assets = ancestors.find((path) => ['public', 'static'].includes(basename(path)))
  // Vite also serves the other packages of a workspace, under /@fs/.
  const root = project && (ancestorsOf(project).findLast(isWorkspace) ?? project)
  const outside = root ?? assets
  if (outside === undefined) return undefined
  const problem = assets
    ? `${assets} is a folder of public files, so your site can serve the new secrets to anyone`
    : `Vite's development server can serve every file in ${root}, including the new secrets`
  return `${problem}. Move the new files to a folder outside ${outside}, and start Respcast there.`
}

/** Starts with the path itself. */
function ancestorsOf(path: string): string[] {
  return dirname(path) === path ? [path] : [path, ...ancestorsOf(dirname(path))]
}

function isWorkspace(folder: string): boolean {
  return (
    ['pnpm-workspace.yaml', 'lerna.json'].some((name) => existsSync(join(folder, name))) ||
    /"workspaces"\s*:/.test(readRegularFile(join(folder, 'package.json')))
  )
}

function isViteProject(folder: string): boolean {
  return (
    VITE_CONFIGS.some((name) => existsSync(join(folder, name))) ||
    VITE_SCRIPT.test(readRegularFile(join(folder, 'package.json')))
  )
}
