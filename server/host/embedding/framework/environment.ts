// What `embed` learns from the process that it runs in.

import { RespcastError } from '../../../foundation/base/errors.ts'
import { needsSeparateServer } from './separate-server.ts'

/** The variables that serverless platforms set for a function. */
const SERVERLESS = {
  VERCEL: 'Vercel',
  NETLIFY: 'Netlify',
  AWS_LAMBDA_FUNCTION_NAME: 'AWS Lambda',
  FUNCTION_TARGET: 'Google Cloud Functions',
  FUNCTIONS_WORKER_RUNTIME: 'Azure Functions',
  DENO_DEPLOYMENT_ID: 'Deno Deploy',
}

/** Reports whether modules run again after an edit. */
export function isDevelopment(): boolean {
  return process.env['NODE_ENV'] === 'development'
}

/** React Router's build renders its static pages through a server of its own. */
export function isBuild(): boolean {
  return process.env['IS_RR_BUILD_REQUEST'] === 'yes'
}

/** @throws RespcastError `ERR_CONFIG` on a platform where pages would never share a process with the code that publishes. */
export function checkPlatform(): void {
  // The platforms' tools copy their variables to a developer's machine.
  if (isDevelopment()) return
  for (const [name, platform] of Object.entries(SERVERLESS)) {
    if (process.env[name])
      throw new RespcastError('ERR_CONFIG', needsSeparateServer(`${platform} (${name} is set)`))
  }
}
