import type { ComponentChildren } from 'preact'
import { deleteMessage } from '../../../../shared/operations/erasing.ts'
import type { Link } from '../../../../shared/operations/operation.ts'
import { readKeptPage, type KeptMessage } from '../../model/channel/kept.ts'
import type { HistoryRule } from '../../model/channel/rules.ts'
import type { Command } from '../../model/commands.ts'
import {
  plural,
  showBytes,
  showDate,
  showPayload,
  showSeconds,
  showTime,
} from '../../model/format.ts'
import { announceOutcome, confirm } from '../../model/messages.ts'
import { labelOf, numberOf, wholeCharacters } from '../../model/reply.ts'
import { useResource } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'
import { ActionButton } from '../action-button.tsx'
import { UserLink } from '../links.tsx'
import { Problem } from '../problem.tsx'
import { RefreshButton } from '../view-header.tsx'
import { Pager, usePages } from './pager.tsx'
import { Panel } from './panel.tsx'
import { Payload } from './payload.tsx'

/** One page of a channel's history. It loads only on request, because a page can be 80 KiB. */
export function KeptMessages(props: {
  readonly channel: Uint8Array
  readonly rule: HistoryRule
  readonly whyNotTrim: string | undefined
  readonly whyNotDelete: string | undefined
}) {
  const { channel, rule } = props
  const session = useSession()
  const pages = usePages()
  const before = pages.cursor === undefined ? [] : ['BEFORE', pages.cursor]
  const { value, error, loading, refresh } = useResource(
    async (source) => ({
      ...readKeptPage(await session.send(['RESPCAST', 'MESSAGES', channel, ...before], source)),
      atMs: Date.now(),
    }),
    pages.cursor,
  )
  const reload = (): void => {
    pages.reset()
    refresh()
  }
  const trim = async (): Promise<void> => {
    const command: Command = ['XTRIM', channel, 'MAXLEN', '0']
    const isConfirmed = await confirm({
      title: `Erase the history of ${labelOf(channel)}?`,
      body: <TrimConsequences />,
      commands: [command],
      action: 'Erase history',
      isDanger: true,
    })
    if (!isConfirmed) return
    await announceOutcome(
      async () => `${plural(numberOf(await session.send(command)) ?? 0, 'message')} erased`,
    )
    reload()
  }
  const remove = async (message: KeptMessage): Promise<void> => {
    const input = { channel: labelOf(channel), position: message.position }
    const command: Command = ['XDEL', channel, message.position]
    const isConfirmed = await confirm({
      title: `Delete this message from ${input.channel}?`,
      body: <DeleteConsequences message={message} />,
      commands: [command],
      action: 'Delete message',
      isDanger: true,
    })
    if (!isConfirmed) return
    // Operations take names as text, but this one may be any bytes.
    const link: Link = { send: () => session.send(command) }
    await announceOutcome(
      async () => deleteMessage.show(await deleteMessage.run(link, input), input).text ?? '',
    )
    refresh()
  }
  const messages = value?.messages ?? []
  const isPaged = pages.cursor !== undefined || Boolean(value?.older)
  const range =
    value && isPaged && messages.length > 0
      ? `${value.total - value.older - messages.length + 1} to ${value.total - value.older} of `
      : ''
  return (
    <Panel
      title="Kept messages"
      note={value && `${range}${value.total}`}
      actions={
        <>
          <RefreshButton loading={loading} onClick={reload} />
          <ActionButton
            needs="xtrim"
            unless={props.whyNotTrim}
            class="danger"
            onClick={() => void trim()}
          >
            Trim
          </ActionButton>
        </>
      }
    >
      <p class="quiet small">
        The rule <code>{rule.pattern}</code> keeps up to {plural(rule.count, 'message')} and{' '}
        {showBytes(rule.bytes)} for {showSeconds(rule.ageSeconds)}.
        {value && ` This is the history at ${showTime(value.atMs)}. Press Refresh to update it.`}
      </p>
      <Problem error={error} />
      {messages.length > 0 ? (
        <div class="feed" role="group" aria-label="Kept messages, newest first" tabindex={0}>
          <ol>
            {messages.map((message) => (
              <Entry key={message.position} message={message}>
                <ActionButton
                  needs="xdel"
                  unless={props.whyNotDelete}
                  class="small danger"
                  label={`Delete message ${message.position}`}
                  onClick={() => void remove(message)}
                >
                  Delete
                </ActionButton>
              </Entry>
            ))}
          </ol>
        </div>
      ) : (
        error === undefined && <p class="quiet">{value ? emptyText(value.total) : 'Loading ...'}</p>
      )}
      {isPaged && (
        <Pager
          pages={pages}
          next={value?.older ? messages.at(-1)?.position : undefined}
          labels={['Newer', 'Older']}
        />
      )}
    </Panel>
  )
}

function emptyText(total: number): string {
  return total === 0 ? 'No messages are kept.' : 'The older messages have been removed.'
}

function Entry(props: { readonly message: KeptMessage; readonly children: ComponentChildren }) {
  const { message, children } = props
  const { position, atMs, sender, bytes, payload } = message
  return (
    <li class="kept-message" data-testid="kept-message">
      <p>
        <time>{showDate(atMs)}</time> {sender !== '' && <UserLink user={sender} />}{' '}
        <span class="quiet small position">
          position {position}, {showBytes(bytes)}
          {bytes > payload.length && `, truncated to ${plural(payload.length, 'byte')}`}
        </span>
      </p>
      <Payload text={showPayload(wholeCharacters(message.payload, message.bytes), 'auto')} />
      {children}
    </li>
  )
}

function DeleteConsequences({ message }: { readonly message: KeptMessage }) {
  return (
    <>
      <Payload text={showPayload(wholeCharacters(message.payload, message.bytes), 'auto')} />
      <p>This deletes the message from the history, on all gateways. You cannot undo it.</p>
      <p>Pages that have already received it are not notified, and keep showing it.</p>
    </>
  )
}

function TrimConsequences() {
  return (
    <>
      <p>This erases every kept message of the channel, on all gateways. You cannot undo it.</p>
      <p>
        Live followers and plain subscribers notice nothing. A follower that is behind, or that
        resumes from before the last erased message, gets a gap and has to reload its state. New
        messages are kept as usual.
      </p>
    </>
  )
}
