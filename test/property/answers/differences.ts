// Every way in which a chat over Respcast may differ from one over `DefaultChatTransport`. The rest must be equal.

/** Returns the exact outcome of a case, given that of the reference. */
export function expectedOf(reference, each) {
  if (each.kind === 'cancel')
    return {
      cancelled: endedEarly(reference.cancelled),
      followedUp: endedEarly(reference.followedUp),
    }
  const expected = reference.error ? endedEarly(reference) : structuredClone(reference)
  if (each.kind === 'short outage') return expected

  const { points, at, isFinished, hasSetMessages } = each
  const { request, chunks } = points[at]
  const hasFailed = isFinished && reference.error && request === points.at(-1).request
  const isNewPage = each.kind === 'reload' || each.kind === 'later visit'
  // A tool runs or the user is asked again if the reply was not sent yet, and has gone with the page or is out of the transport's reach.
  if ((isNewPage || !hasSetMessages) && !hasFailed) {
    const calls = idsOf(chunks, 'tool-input-available')
    const unsent = calls.filter((id) => id.startsWith('client'))
    if (each.isEager)
      unsent.push(
        ...calls.filter((id) => id.startsWith('form')),
        ...idsOf(chunks, 'tool-approval-request'),
      )
    expected.pageReplies = expected.pageReplies.concat(unsent).toSorted()
  }
  // An answer that fails before its first part is an empty message, which is not stored. Only the page that got it can keep it.
  const keepsEmpty = !isNewPage && !hasSetMessages && chunks.some(({ transient }) => !transient)
  if (hasFailed && expected.stored.at(-1).role === 'user') {
    const empty = expected.shown.pop()
    if (keepsEmpty) expected.shown.push({ ...empty, metadata: metadataOf(chunks) })
  }
  if (!hasSetMessages) rebuild(expected.shown.at(-1), each)
  return expected
}

/** Unlike the SDK's `onFinish`, the routes store no empty step, no empty answer, and no metadata that follows an error. */
function endedEarly(outcome) {
  const { stored, ...rest } = structuredClone(outcome)
  for (const { parts } of stored) if (parts.at(-1)?.type === 'step-start') parts.pop()
  if (outcome.error) stored.at(-1).metadata = outcome.shown.at(-1).metadata
  return { ...rest, stored: stored.filter(({ parts }) => parts.length > 0) }
}

/** Without `setMessages`, the stored part of a message reaches the page as chunks, which cannot express two things. */
function rebuild({ parts }, { points, at, isFinished, version }) {
  const { request } = points[at]
  const chunksBefore = (end) =>
    points.filter((point) => point.request < end).flatMap(({ chunks }) => chunks)
  const earlier = idsOf(chunksBefore(request), 'tool-input-available')
  const stored = chunksBefore(isFinished ? request + 1 : request)
  for (const part of parts) {
    // SDK 6 has no chunk for the response to an approval.
    if (version === 6 && part.approval && earlier.includes(part.toolCallId))
      part.approval = { id: part.approval.id }
    // To keep a failed call from `onToolCall`, its input is replayed as a delta, whose text stays.
    const hadFailed = [
      ...earlier,
      ...idsOf(stored, 'tool-input-error', 'tool-output-error'),
    ].includes(part.toolCallId)
    if (hadFailed && part.state === 'output-error' && part.input !== undefined)
      part.rawInput = JSON.stringify(part.input)
  }
}

function metadataOf(chunks) {
  const all = chunks.flatMap(({ messageMetadata }) => messageMetadata ?? [])
  return all.length > 0 ? Object.assign({}, ...all) : undefined
}

function idsOf(chunks, ...types) {
  return chunks.filter(({ type }) => types.includes(type)).map(({ toolCallId }) => toolCallId)
}
