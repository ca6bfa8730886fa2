import type { UIMessage, UIMessageChunk } from 'ai'
import { hasResult, isTool } from '../../shared/protocol/answers/parts.ts'
import type { Part, ToolPart } from '../../shared/protocol/answers/parts.ts'

/** A chunk of SDK 6 or 7. Each ignores the types and fields that only the other has. */
type AnyChunk = { readonly type: string } & Readonly<Record<string, unknown>>

/** Returns the chunks from which the SDK rebuilds a stored message. It starts every resumed message empty. */
export function chunksOfMessage({ id, metadata, parts }: UIMessage): UIMessageChunk[] {
  const start = { type: 'start', messageId: id, messageMetadata: metadata }
  return [start, ...parts.flatMap(chunksOfPart)] as UIMessageChunk[]
}

function chunksOfPart(part: Part): AnyChunk[] {
  if (isTool(part)) return chunksOfCall(part)
  if (part.type === 'step-start') return [{ type: 'start-step' }]
  // Files, sources and data have the form of their chunks.
  if (part.type !== 'text' && part.type !== 'reasoning') return [{ ...part }]
  const { type, text, state, ...rest } = part
  const fields = { id: 'stored', ...rest }
  return [
    { ...fields, type: `${type}-start` },
    { ...fields, type: `${type}-delta`, delta: text },
    ...(state === 'streaming' ? [] : [{ ...fields, type: `${type}-end` }]),
  ]
}

/** Returns the chunks of a call. One that has its result does not reach `onToolCall` again. */
export function chunksOfCall(call: ToolPart): UIMessageChunk[] {
  return [...inputOf(call), ...approvalOf(call), ...outputOf(call)] as UIMessageChunk[]
}

function inputOf(call: ToolPart): AnyChunk[] {
  const { toolCallId, title, toolMetadata, providerExecuted, input } = call
  const { rawInput, inputEncoding } = call as AnyChunk
  const fields = {
    toolCallId,
    title,
    toolMetadata,
    providerExecuted,
    providerMetadata: call.callProviderMetadata,
    ...(call.type === 'dynamic-tool'
      ? { toolName: call.toolName, dynamic: true }
      : { toolName: call.type.slice('tool-'.length) }),
  }
  const start = { ...fields, type: 'tool-input-start', inputEncoding }
  if (call.state === 'output-error' && input === undefined) {
    const { errorText } = call
    const error = { ...fields, providerMetadata: undefined, input: rawInput, errorText }
    return [start, { ...error, type: 'tool-input-error' }]
  }
  const isStreaming = call.state === 'input-streaming'
  if (!isStreaming && (!hasResult(call) || call.state === 'output-denied' || providerExecuted))
    return [{ ...fields, type: 'tool-input-available', input }]
  const inputTextDelta = (isStreaming && rawInput) || JSON.stringify(input)
  return inputTextDelta
    ? [start, { type: 'tool-input-delta', toolCallId, inputTextDelta }]
    : [start]
}

function approvalOf({ approval, toolCallId }: ToolPart): AnyChunk[] {
  if (!approval) return []
  const fields: Readonly<Record<string, unknown>> = approval
  const { id: approvalId, approved, reason, descriptor, requestReason, ...rest } = fields
  const request = { ...rest, toolCallId, approvalDescriptor: descriptor, reason: requestReason }
  return [
    { ...request, type: 'tool-approval-request', approvalId },
    ...(approved === undefined
      ? []
      : [{ type: 'tool-approval-response', approvalId, approved, reason }]),
  ]
}

function outputOf(call: ToolPart): AnyChunk[] {
  if (!call.state.startsWith('output-')) return []
  const { toolCallId, output, errorText, preliminary, resultProviderMetadata } = call as AnyChunk
  const result = { output, errorText, preliminary, providerMetadata: resultProviderMetadata }
  return [{ ...result, type: `tool-${call.state}`, toolCallId }]
}
