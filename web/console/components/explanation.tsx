import { useLayoutEffect } from 'preact/hooks'
import { isSubscribed } from '../../../shared/protocol/subscriptions.ts'
import { parseExplanation, sendExplain, type Explanation } from '../model/access/explanation.ts'
import { CHANNEL_COMMANDS } from '../model/access/grants.ts'
import type { CommandSource } from '../model/command-log.ts'
import type { Command } from '../model/commands.ts'
import { useInquiry } from '../model/resource.ts'
import { useSession, type Session } from '../model/session.ts'
import { EffectivePermissions } from './access/effective.tsx'
import { ActionButton } from './action-button.tsx'
import { Facts, type FactList } from './dialog.tsx'
import { Form, TextField } from './fields.tsx'
import { GlobLink, RoleLinks, UserLink } from './links.tsx'
import { Problem } from './problem.tsx'
import { useDraft } from '../model/draft.ts'

/** Card of the answer of TOKEN EXPLAIN. */
export function ExplanationCard(props: {
  readonly explanation: Explanation
  readonly subject: Command
}) {
  const { explanation, subject } = props
  const id = subject[2] === 'CLIENT' ? subject[3] : undefined
  const facts: FactList = [
    ['User', explanation.user && <UserLink user={explanation.user} />],
    ['Issuer', explanation.issuer],
    ['Key ID', explanation.kid],
    ['Key', explanation.key],
    ['Roles', explanation.role && <RoleLinks roles={explanation.role.split(' ')} />],
    [explanation.allowed ? 'Rule' : 'Reason', explanation.rule],
    ['Source', explanation.source],
    ['Ceiling', explanation.ceiling],
    ['Revocation', explanation.revocation],
  ]
  return (
    <section class="card explanation" data-testid="explanation">
      <h2>
        <span class={explanation.allowed ? 'good' : 'bad'}>
          {explanation.allowed ? 'Token accepted' : 'Token rejected'}
        </span>
      </h2>
      <Facts facts={facts} />
      <Fixes fixes={explanation.fixes} />
      {explanation.allowed && typeof id === 'string' && <EffectivePermissions id={id} />}
      {explanation.allowed && (
        <details open={id === undefined}>
          <summary>Grants of the token, before ceilings and revocations</summary>
          <Alternatives explanation={explanation} />
        </details>
      )}
    </section>
  )
}

function Fixes({ fixes }: Pick<Explanation, 'fixes'>) {
  return (
    <>
      {fixes.map(({ change, admits }, at) => (
        <span key={at} class="fix">
          <b>{at === 0 ? 'Suggested fix:' : 'Wider fix:'}</b> {change}
          {admits !== '' && <span class="warn"> (admits {admits})</span>}
        </span>
      ))}
    </>
  )
}

/** The alternatives that allow a command: any of them suffices. */
function Alternatives({ explanation }: { readonly explanation: Explanation }) {
  const { alternatives } = explanation
  return (
    <>
      <p class="quiet small">
        A command is granted if any one line matches. The first line lists the commands that every
        token can run, such as <code>ping</code>.
      </p>
      <ul class="alternatives">
        {alternatives.map(({ commands, channels }, at) => (
          <li key={at}>
            <span>
              {commands
                .filter((rule) => rule.startsWith('+'))
                .map((rule) => (
                  <code key={rule}>{rule.slice(1)}</code>
                ))}
            </span>
            <span class="on">
              {channels.length === 0 && <span class="quiet">no channels</span>}
              {channels.map((rule) => (
                <code key={rule}>
                  &<GlobLink glob={rule.slice(1)} />
                </code>
              ))}
            </span>
          </li>
        ))}
      </ul>
    </>
  )
}

/** Asks what a token may do with a channel. */
export function ChannelMatrix({ subject }: { readonly subject: Command }) {
  const session = useSession()
  const [channel, setChannel] = useDraft('why channel', '')
  const { value, error, ask } = useInquiry(async (name: string, source) => {
    const replies = CHANNEL_COMMANDS.map((command) => {
      const payload = command.endsWith('publish') ? ['payload'] : []
      return sendExplain(session, [...subject, command, name, ...payload], source)
    })
    const answers = (await Promise.all(replies)).map((reply) => parseExplanation(reply))
    const maySubscribe = answers[CHANNEL_COMMANDS.indexOf('subscribe')]?.allowed
    return {
      answers,
      note: maySubscribe ? await subscriptionNote(session, subject, name, source) : '',
    }
  })
  useLayoutEffect(() => ask(undefined), [channel])
  const { answers = [], note = '' } = value ?? {}
  return (
    <section class="card">
      <h2>Check channel permissions</h2>
      <Form class="fields" onSubmit={() => ask(channel)}>
        <TextField
          label="Channel or pattern"
          value={channel}
          required
          isName
          wide
          placeholder="news:sport"
          onInput={setChannel}
        />
        <ActionButton needs="token|explain">Check</ActionButton>
      </Form>
      <Problem error={error} />
      {answers.length > 0 && note !== '' && (
        <p class="subscribed" data-testid="subscribed">
          <b>{note}</b>
        </p>
      )}
      {answers.length > 0 && (
        <ul class="verdicts" data-testid="verdicts">
          {CHANNEL_COMMANDS.map((command, at) => {
            const answer = answers[at]
            return (
              answer && (
                <li key={command} data-command={command} data-allowed={answer.allowed}>
                  <code>{command}</code>
                  <b class={answer.allowed ? 'good' : 'bad'}>
                    {answer.allowed ? 'allowed' : 'denied'}
                  </b>
                  <span>
                    {reasonOf(answer)}
                    <Fixes fixes={answer.fixes} />
                  </span>
                </li>
              )
            )
          })}
        </ul>
      )}
    </section>
  )
}

/** Says whether a session uses its permission to subscribe. Empty for a token, or if the subscriptions cannot be read. */
async function subscriptionNote(
  { fleet }: Session,
  [, , kind, id]: Command,
  channel: string,
  source: CommandSource,
): Promise<string> {
  if (kind !== 'CLIENT' || id === undefined) return ''
  const reply = await fleet.find(['RESPCAST', 'SUBSCRIPTIONS', id], source).catch(() => undefined)
  if (reply === undefined) return ''
  const state = isSubscribed(reply, channel) ? 'and is' : 'but is not'
  return `This session can subscribe to the channel ${channel}, ${state} subscribed to it.`
}

function reasonOf(answer: Explanation): string {
  const parts: string[] = []
  if (answer.rule !== '') parts.push(`by ${answer.rule}`)
  if (answer.role !== '') parts.push(`of role ${answer.role}`)
  else if (answer.source !== '') parts.push(`(${answer.source})`)
  if (!answer.allowed && answer.ceiling !== '') parts.push(`ceiling ${answer.ceiling}`)
  if (answer.revocation !== '') parts.push(`revocation ${answer.revocation}`)
  if (answer.hook !== '') parts.push(`if the publish hook ${answer.hook} consents`)
  return parts.join(' ')
}
