import type { DynamicToolUIPart, ToolUIPart, UIMessage } from 'ai'

/** A part of a message. */
export type Part = UIMessage['parts'][number]

/** A call of a static or dynamic tool. */
export type ToolPart = ToolUIPart | DynamicToolUIPart

/** As the SDK's `isToolUIPart`. The transport does not import the SDK at run time. */
export function isTool(part: Part): part is ToolPart {
  return part.type === 'dynamic-tool' || part.type.startsWith('tool-')
}

/** Reports whether a call has its final result. */
export function hasResult(part: ToolPart): boolean {
  return part.state === 'output-available'
    ? !part.preliminary
    : part.state === 'output-error' || part.state === 'output-denied'
}

/** Counts the parts with content. The SDK does not show a step until it has one. */
export function sizeOf({ parts }: UIMessage): number {
  return parts.filter(({ type }) => type !== 'step-start').length
}

/** Identifies a call within its message. Some providers reuse an id in the next step. */
export function callKey(step: number, toolCallId: string): string {
  return `${step} ${toolCallId}`
}

/** Returns a message with each call replaced. */
export function mapCalls<Message extends UIMessage>(
  message: Message,
  replace: (call: ToolPart, key: string) => ToolPart,
): Message {
  let step = 0
  const parts = message.parts.map((part) => {
    if (part.type === 'step-start') step++
    return isTool(part) ? replace(part, callKey(step, part.toolCallId)) : part
  })
  return { ...message, parts }
}

/** The calls of a message, by {@link callKey}. */
export function callsOf(message: UIMessage | undefined): Map<string, ToolPart> {
  const calls = new Map<string, ToolPart>()
  if (message)
    mapCalls(message, (call, key) => {
      calls.set(key, call)
      return call
    })
  return calls
}

/** The calls of a message's last step. */
export function lastCalls({ parts }: UIMessage): ToolPart[] {
  return parts.slice(parts.findLastIndex(({ type }) => type === 'step-start') + 1).filter(isTool)
}

/** Reports whether continuing a message follows from tool results alone, and not from a user's approval. */
export function continuesByItself(message: UIMessage): boolean {
  const calls = lastCalls(message)
  return calls.length > 0 && calls.every(({ state }) => state !== 'approval-responded')
}

/** Adds the tool results and approvals of a page's copy to the calls that wait for them. Nothing else of the copy is trusted. */
export function withReplies<Message extends UIMessage>(
  stored: Message,
  copy: UIMessage | undefined,
): Message {
  if (!copy) return stored
  // Only stored calls are indexed, because forged ids can collide in a hash table.
  const calls = callsOf(stored)
  mapCalls(copy, (reply, key) => {
    if (calls.has(key)) calls.set(key, reply)
    return reply
  })
  return calls.size === 0
    ? stored
    : mapCalls(stored, (call, key) => withReply(call, calls.get(key)))
}

function withReply(call: ToolPart, reply: ToolPart | undefined): ToolPart {
  if (call.state === 'approval-requested') {
    const { approved, id, reason } = reply?.approval ?? {}
    if (id !== call.approval.id || typeof approved !== 'boolean') return call
    const approval = { ...call.approval, approved, ...(typeof reason === 'string' && { reason }) }
    return withReply({ ...call, state: 'approval-responded', approval }, reply)
  }
  const isWaiting =
    call.state === 'input-available' ||
    (call.state === 'approval-responded' && call.approval.approved)
  if (!isWaiting || call.providerExecuted || !reply || !hasResult(reply)) return call
  if (reply.state === 'output-available')
    return { ...call, state: reply.state, output: reply.output } as ToolPart
  return reply.state === 'output-error' && typeof reply.errorText === 'string'
    ? ({ ...call, state: reply.state, errorText: reply.errorText } as ToolPart)
    : call
}

/** The questions at the end of a page's messages that are not stored, as after a failed request. */
export function unsentQuestions<Message extends UIMessage>(
  stored: readonly UIMessage[],
  shown: readonly Message[],
): Message[] {
  const ids = new Set(stored.map(({ id }) => id))
  return shown.slice(shown.findLastIndex(({ id, role }) => role !== 'user' || ids.has(id)) + 1)
}
