import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'

describe('a tag', () => {
  /** Checks a tag against a project. @returns The faults found. */
  const faultsOf = (tag: string, files: Readonly<Record<string, string>>): string => {
    const args = [join(ROOT, 'scripts/check-release.mjs'), tag, folderWith(files)]
    const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
    expect(status).toBe(stderr === '' ? 0 : 1)
    return stderr
  }
  const FILES = {
    'package.json': '{"version":"1.2.3"}',
    'package-lock.json': '{"version":"1.2.3"}',
    'CHANGELOG.md': '# Changelog\n\n## 1.2.3 (2026-12-01)\n',
  }

  test('may be published where manifest, lock file and changelog name its version', () => {
    expect(faultsOf('v1.2.3', FILES)).toBe('')
  })

  test.each<[string, string, Partial<typeof FILES>]>([
    ["'1.2.3' is not a version tag", '1.2.3', {}],
    [
      'package.json has version 1.2.2, expected 1.2.3',
      'v1.2.3',
      { 'package.json': '{"version":"1.2.2"}' },
    ],
    [
      'package-lock.json has version 1.2.2',
      'v1.2.3',
      { 'package-lock.json': '{"version":"1.2.2"}' },
    ],
    [
      "CHANGELOG.md is missing the heading '## 1.2.3 (",
      'v1.2.3',
      { 'CHANGELOG.md': '## 1.2.3 (unreleased)\n' },
    ],
    [
      "CHANGELOG.md is missing the heading '## 1.2.3 (",
      'v1.2.3',
      { 'CHANGELOG.md': '## 1.2.30 (2026-12-01)\n' },
    ],
  ])('is refused with "%s"', (fault, tag, changes) => {
    expect(faultsOf(tag, { ...FILES, ...changes })).toContain(fault)
  })
})
