import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { TSC } from '../../support/programs/tsc.ts'

/** Packages that applications import, besides `respcast`. */
const PACKAGES = [
  '@ai-sdk',
  '@types/node',
  '@types/react',
  '@types/react-dom',
  '@types/ws',
  'ai',
  'express',
  'fastify',
  'jose',
  'pino',
  'react',
  'react-dom',
  'valibot',
  'vue',
  'ws',
]

/** Turns an empty folder into an application that has the current build of `respcast` installed. */
export function createApplication(folder: string, others: readonly string[] = []): void {
  const link = (name: string, target: string): void =>
    symlinkSync(target, join(folder, 'node_modules', name), 'junction')
  mkdirSync(join(folder, 'node_modules/@types'), { recursive: true })
  link('respcast', ROOT)
  for (const name of [...PACKAGES, ...others]) link(name, join(ROOT, 'node_modules', name))
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
}

/** Runs `tsc` in a folder. @throws Error With the compiler's messages. */
export async function runCompiler(folder: string, options: readonly string[]): Promise<void> {
  await run(folder, process.execPath, [TSC, ...options])
}

/**
 * Type-checks files of an application against the installed declarations, and compiles them into `out/` even if they have errors.
 *
 * @throws Error With the compiler's messages.
 */
export async function compile(folder: string, files: readonly string[]): Promise<void> {
  const compilerOptions = {
    strict: true,
    skipLibCheck: true,
    target: 'ES2023',
    module: 'NodeNext',
    moduleDetection: 'force',
    rewriteRelativeImportExtensions: true,
    jsx: 'react-jsx',
    lib: ['ES2023', 'DOM', 'ESNext.Disposable'],
    types: ['node'],
    rootDir: '.',
    outDir: 'out',
  }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }))
  // Each further thread has a checker of its own, which repeats most of the work.
  await runCompiler(folder, ['-p', '.', '--singleThreaded'])
}
