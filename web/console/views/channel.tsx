import { useEffect, useMemo, useRef } from 'preact/hooks'
import { byteString, utf8Bytes } from '../../../shared/base/bytes.ts'
import { compileGlob } from '../../../shared/base/glob.ts'
import { useRevocations, RevocationPanel } from '../components/access/revocations.tsx'
import { TaskButton } from '../components/access/task-button.tsx'
import { ActionButton } from '../components/action-button.tsx'
import { useChannelAccess } from '../components/channel/access.ts'
import { useChannelFeatures } from '../components/channel/features.ts'
import { KeptMessages } from '../components/channel/kept-messages.tsx'
import { People } from '../components/channel/people.tsx'
import { Feed } from '../components/feed.tsx'
import { Ranking, Tiles } from '../components/figures.tsx'
import { FleetBar, useFleetResource } from '../components/fleet-bar.tsx'
import { ChannelLink } from '../components/links.tsx'
import { Problem } from '../components/problem.tsx'
import { PublishForm } from '../components/publish-form.tsx'
import { ViewHeader } from '../components/view-header.tsx'
import { TASKS } from '../model/access/tasks.ts'
import { mergePatterns } from '../model/channel/patterns.ts'
import { parseHex, plural, showBytes, showFigure } from '../model/format.ts'
import { kindOf, mergeChannel, WINDOW_MS } from '../model/monitor/activity.ts'
import { labelOf, strictText } from '../model/reply.ts'
import { route } from '../model/route.ts'
import { useSession } from '../model/session.ts'
import { SUBSCRIBE_COMMANDS, Tail } from '../model/tail.ts'

/** The page listens unasked only below these rates per second: following a link must not flood the console. */
const QUIET_MESSAGES = 100
const QUIET_BYTES = 16_384

const PATTERNS_REFRESH_MS = 15_000

const HISTORY_COMMANDS = [
  'RESPCAST RULES name',
  'RESPCAST MESSAGES name',
  'RESPCAST FOLLOWERS name',
  'XTRIM name MAXLEN 0',
  'XDEL name position',
  'PRESENCE COUNT name',
  'PRESENCE SCAN name cursor',
]

const KIND_TITLES = { channel: 'Channel', pattern: 'Pattern', shard: 'Shard channel' } as const

/** One channel, pattern or shard channel: its rate, subscribers and messages, and a form to publish. */
export function ChannelView() {
  const session = useSession()
  const { parameters } = route.value
  const kind = kindOf(parameters.get('kind'))
  const hex = parameters.get('hex')
  const name = (hex === null ? undefined : parseHex(hex)) ?? utf8Bytes(parameters.get('name') ?? '')
  const option = kind === 'channel' ? [] : [kind.toUpperCase()]
  const { value, error } = useFleetResource(
    async (source) => {
      const answers = await session.fleet.ask(['RESPCAST', 'CHANNEL', name, ...option], source)
      return mergeChannel(answers.map(({ reply }) => reply))
    },
    '',
    WINDOW_MS,
  )
  const access = useChannelAccess(name)
  const { whyNot } = access
  const features = useChannelFeatures(kind === 'channel' ? name : undefined, access)
  const revocations = useRevocations({ channel: name })
  const text = strictText(name)
  const subscribe = SUBSCRIBE_COMMANDS[kind]
  const publish = kind === 'shard' ? 'SPUBLISH' : 'PUBLISH'

  const tail = useMemo(() => new Tail(session.client, session.log), [])
  const rates = value?.rates
  const isBusy =
    rates !== undefined && (rates.messages > QUIET_MESSAGES || rates.bytes > QUIET_BYTES)
  const isKnown = rates !== undefined && access.isKnown
  // Decided once, so that changing the gateway filter does not undo Stop listening.
  const isDecided = useRef(false)
  useEffect(() => {
    if (!isKnown || isDecided.current) return
    isDecided.current = true
    // Without a subscriber nothing was measured, so the rate may be anything.
    const isQuiet = !isBusy && value?.subscribers !== 0
    if (isQuiet && !whyNot(subscribe) && !tail.isOn.peek()) tail.start(kind, name)
  }, [isKnown])
  useEffect(() => () => tail.stop(), [])
  const isOn = tail.isOn.value
  const measured = value?.isSampled ? 'sampled' : 'in the last 2 s'
  const listeningText =
    tail.view.value.status === 'live'
      ? 'Listening for new messages. The console counts as a subscriber, but not as a member.'
      : 'Subscribing ...'
  const idleText = isBusy ? 'Traffic is heavy: press Listen to see messages.' : 'Not listening.'

  return (
    <>
      <ViewHeader
        title={labelOf(name) || '""'}
        kind={KIND_TITLES[kind]}
        commands={[
          'RESPCAST CHANNEL name',
          'RESPCAST PATTERNS',
          'TOKEN REVOCATIONS CHANNEL name',
          'TOKEN REVOKE CHANNEL name ...',
          subscribe,
          publish,
          ...(kind === 'channel' ? HISTORY_COMMANDS : []),
        ]}
      >
        <ActionButton
          needs={subscribe.toLowerCase()}
          unless={whyNot(subscribe)}
          onClick={() => (isOn ? tail.stop() : tail.start(kind, name))}
        >
          {isOn ? 'Stop listening' : 'Listen'}
        </ActionButton>
        {kind !== 'pattern' && (
          <TaskButton
            task={TASKS.close}
            channel={text ?? ''}
            unless={text === undefined && 'This name is binary. Revoke it over RESP.'}
            onSent={revocations.refresh}
          />
        )}
      </ViewHeader>
      {text !== undefined && text !== text.trim() && (
        <p class="caution" data-testid="space-warning">
          This name begins or ends with a space, so it is not{' '}
          <ChannelLink name={text.trim()} kind={kind} />.
        </p>
      )}
      <FleetBar />
      <Tiles
        tiles={[
          [
            'Subscribers',
            showFigure(value?.subscribers),
            value
              ? `${value.isUserCountExact ? '' : 'at least '}${plural(value.userCount, 'user')}`
              : '',
          ],
          ['Messages', `${showFigure(rates?.messages)}/s`, measured],
          ['Deliveries', `${showFigure(rates?.deliveries)}/s`, measured],
          ['Payload', `${rates ? showBytes(rates.bytes) : '–'}/s`, measured],
        ]}
      />
      <RevocationPanel resource={revocations} empty="No revocations match this name." />
      <Problem error={features.error} />
      {features.hook !== undefined && (
        <p class="quiet" data-testid="channel-hook">
          The publish hook <code>{features.hook}</code> checks messages from tokens. Those that you
          publish here bypass it.
        </p>
      )}
      {features.notes.map((note) => (
        <p key={note} class="denied" data-testid="channel-note">
          {note}
        </p>
      ))}
      <div class="split">
        <div class="stack">
          <People
            channel={name}
            subscribers={value}
            error={error}
            showsFollowers={features.showsFollowers}
            showsMembers={features.showsMembers}
          />
          {kind === 'channel' && <MatchingPatterns channel={byteString(name)} />}
        </div>
        <div class="stack">
          {features.history && (
            <KeptMessages
              channel={name}
              rule={features.history}
              whyNotTrim={whyNot('XTRIM')}
              whyNotDelete={whyNot('XDEL')}
            />
          )}
          {kind !== 'pattern' && (
            <PublishForm
              draftKey={`publish ${kind} ${byteString(name)}`}
              command={publish}
              channel={name}
              unless={whyNot(publish)}
            />
          )}
          <p class="quiet" role="status" data-testid="tail-status">
            {isOn ? listeningText : (whyNot(subscribe) ?? (tail.view.value.problem || idleText))}
          </p>
          <Feed tail={tail} />
        </div>
      </div>
    </>
  )
}

/** @param props.channel Byte string. */
function MatchingPatterns({ channel }: { readonly channel: string }) {
  const session = useSession()
  const { value, error } = useFleetResource(
    async (source) =>
      mergePatterns(await session.fleet.ask(['RESPCAST', 'PATTERNS'], source))
        .filter(({ name }) => compileGlob(byteString(name)).matches(channel))
        .map(({ name, subscribers }) => ({
          key: byteString(name),
          name: <ChannelLink name={name} kind="pattern" />,
          figures: [showFigure(subscribers)],
        })),
    '',
    PATTERNS_REFRESH_MS,
  )
  return (
    <Ranking
      title="Matching patterns"
      columns={['Pattern', 'Sessions']}
      rows={value}
      empty="No matching pattern subscriptions."
      error={error}
    />
  )
}
