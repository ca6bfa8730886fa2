import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { folderWith } from '../folder.ts'
import { assertLogsIn, MINTING_SECRET, startMintingServer } from './minting.ts'
import { namedBlock } from '../manual/named-blocks.ts'
import { run } from '../programs/packaged.ts'

export const PAGE = 'docs/guides/permissions.md'

/** Blocks of the page as files of a folder, beside other files. */
export function folderOf(
  blocks: readonly string[],
  others: Readonly<Record<string, string>> = {},
): string {
  const folder = folderWith()
  const files = {
    ...others,
    ...Object.fromEntries(blocks.map((file) => [file, namedBlock(PAGE, file)])),
  }
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), text)
  }
  return folder
}

export const ENV = { ...process.env, RESPCAST_JWT_SECRET: MINTING_SECRET }

/** Runs a program. @returns The token that it prints. */
export async function tokenOf(folder: string, program: string, ...args: string[]): Promise<string> {
  return (await run(folder, program, args, ENV)).stdout.trim()
}

/** Proves that a token logs in as subject 42 in the role `member`. */
export async function expectMember(token: string): Promise<void> {
  await assertLogsIn(await startMintingServer(), token)
}
