import { pinned, run } from '../../support/programs/packaged.ts'

/** The packages of each supported major version of the AI SDK. */
export const AI_SDKS = [pinned('ai', '@ai-sdk/react'), ['ai@6.0.325', '@ai-sdk/react@3.0.328']]

export async function installSdk(folder, sdk) {
  await run(folder, 'npm', ['install', '--no-audit', '--ignore-scripts', ...sdk])
}
