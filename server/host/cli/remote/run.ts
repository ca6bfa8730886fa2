import { resolve } from 'node:path'
import { BackendError } from '../../../../shared/operations/error.ts'
import { ShapeError } from '../../../../shared/protocol/resp/shape.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { isFile } from '../server-arguments.ts'
import { usageHint } from '../syntax/help.ts'
import { hasSwitch } from '../syntax/parse.ts'
import { jsonText, linesText } from '../terminal.ts'
import { readArguments } from './arguments.ts'
import { NoResponse } from './connection.ts'
import { Destination } from './destination.ts'
import { inputOf, perform } from './perform.ts'
import type { Syntax } from './syntax.ts'
import { tail } from './tail.ts'
import { findRemote } from './url.ts'

/**
 * Runs a command against a running server.
 *
 * @returns The exit code: 0 if it succeeded, 1 if not, 2 for invalid arguments.
 */
export async function runRemote(syntax: Syntax, args: readonly string[]): Promise<number> {
  const isJson = hasSwitch(args, '--json')
  const report = (text: string, ...more: string[]): void =>
    void process.stderr.write(linesText([`respcast ${syntax.name}: ${text}`, ...more]))
  let destination: Destination | undefined
  try {
    const invocation = readArguments(syntax, args, (path) => isFile(resolve(process.cwd(), path)))
    if (syntax.operation === 'bench')
      return await (await import('../bench/bench.ts')).bench(invocation, isJson, report)
    if (syntax.operation === 'doctor')
      return await (await import('../doctor/doctor.ts')).doctor(invocation, isJson, report)
    const { operation } = syntax
    destination = new Destination(invocation, findRemote(invocation), report)
    if (operation === 'tail') await tail(invocation, destination, isJson, report)
    else {
      const input = await inputOf(invocation)
      await perform(operation, { ...invocation, input }, destination, isJson)
    }
    return 0
  } catch (thrown) {
    const error = backendErrorOf(thrown)
    const { code, message } = error
    const advice = destination?.advise?.(error)
    const alternative = destination?.alternative ?? []
    const isMisuse = code === 'BADREQUEST' && advice === undefined
    if (isJson) process.stdout.write(jsonText({ error }))
    else if (isMisuse) report(message, ...usageHint(syntax))
    else if (advice === undefined || error instanceof NoResponse) report(message, ...alternative)
    else report(`${code} ${message}`, ...advice, ...alternative)
    return isMisuse ? 2 : 1
  }
}

/** @throws The error itself, if it is a bug. */
function backendErrorOf(error: unknown): BackendError {
  if (error instanceof BackendError) return error
  if (error instanceof RespcastError)
    return new BackendError({ code: error.code, message: error.message, retry: false })
  if (!(error instanceof ShapeError)) throw error
  return new NoResponse({
    code: 'UNKNOWN',
    message: `unexpected reply from the server: ${error.message}`,
    retry: false,
  })
}
