import { pinned, run } from '../../support/programs/packaged.ts'

/** The packages of each supported major version of the AI SDK. */
export const AI_SDKS = [pinned('ai', '@ai-sdk/react'), ['ai@7.0.187', '@ai-sdk/react@4.0.192']]

/** Without --engine-strict, because version 7 asks for Node.js 22. */
export async function installSdk(folder, sdk) {
  await run(folder, 'npm', ['install', '--no-audit', '--ignore-scripts', ...sdk])
}
