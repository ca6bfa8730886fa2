import { useEffect } from 'preact/hooks'
import { parseId } from '../../../shared/base/id.ts'
import { Field, Form, TextField } from '../components/fields.tsx'
import { Problem } from '../components/problem.tsx'
import { MissingGateways } from '../components/fleet-bar.tsx'
import { ViewHeader } from '../components/view-header.tsx'
import type { Command } from '../model/commands.ts'
import { parseExplanation, sendExplain, tokenParts } from '../model/access/explanation.ts'
import type { TokenParts } from '../model/access/explanation.ts'
import { ActionError } from '../model/errors.ts'
import { showDate } from '../model/format.ts'
import { route } from '../model/route.ts'
import { useSession } from '../model/session.ts'
import { Facts } from '../components/dialog.tsx'
import { useInquiry } from '../model/resource.ts'
import { ActionButton } from '../components/action-button.tsx'
import { ChannelMatrix, ExplanationCard } from '../components/explanation.tsx'
import { useDraft } from '../model/draft.ts'

/** Explains a token or a live session: its user, its permissions, and the reasons of refusals. */
export function TokensView() {
  const session = useSession()
  const client = route.value.parameters.get('client') ?? ''
  const [token, setToken] = useDraft('inspector token', '')
  const [clientId, setClientId] = useDraft('inspector clientId', client)
  const { value, error, ask } = useInquiry(async (asked: Asked, source) => {
    const subject = commandOf(asked)
    return { subject, explanation: parseExplanation(await sendExplain(session, subject, source)) }
  })
  useEffect(() => {
    if (client === '') return
    setClientId(client)
    ask({ client })
  }, [client])

  const trimmed = token.trim()
  const parts = tokenParts(trimmed)
  return (
    <>
      <ViewHeader
        title="Token inspector"
        commands={[
          'TOKEN EXPLAIN token',
          'TOKEN EXPLAIN CLIENT id',
          'TOKEN EXPLAIN ... command channel',
          'RESPCAST PERMISSIONS id',
        ]}
      />
      <div class="columns">
        <Form class="card stack" onSubmit={() => ask({ token: trimmed })}>
          <Field label="Token" wide>
            <textarea
              rows={5}
              value={token}
              required
              spellcheck={false}
              autocomplete="off"
              autocapitalize="off"
              placeholder="Paste a JWT"
              data-testid="token"
              onInput={(event) => setToken(event.currentTarget.value)}
            />
          </Field>
          <div class="row">
            <ActionButton needs="token|explain" class="primary">
              Explain token
            </ActionButton>
            <span class="quiet small">The token is sent to the server but not stored.</span>
          </div>
        </Form>
        <Form class="card stack" onSubmit={() => ask({ client: clientId })}>
          <TextField
            label="Or the ID of a token-authenticated connection"
            value={clientId}
            required
            placeholder="12 or 3:40127"
            onInput={setClientId}
          />
          <div class="row">
            <ActionButton needs="token|explain">Explain connection</ActionButton>
          </div>
        </Form>
      </div>
      <Problem error={error} />
      <MissingGateways />
      {value && (
        <>
          <ExplanationCard explanation={value.explanation} subject={value.subject} />
          <ChannelMatrix subject={value.subject} />
        </>
      )}
      {parts && <TokenPartsCard parts={parts} />}
    </>
  )
}

type Asked = { readonly token: string } | { readonly client: string }

/** @throws {ActionError} The text is not an ID. */
function commandOf(asked: Asked): Command {
  if ('token' in asked) return ['TOKEN', 'EXPLAIN', asked.token]
  const id = parseId(asked.client)
  if (id === undefined) throw new ActionError('Enter a connection ID, such as 12 or 3:40127.')
  return ['TOKEN', 'EXPLAIN', 'CLIENT', String(id)]
}

/** Claims that are seconds since 1970 (RFC 7519 section 4.1). */
const TIMES = ['exp', 'nbf', 'iat'] as const

/** Contents of a token as read by this page, not verified. */
function TokenPartsCard({ parts }: { readonly parts: TokenParts }) {
  return (
    <section class="card">
      <h2>
        Decoded token <span class="quiet">decoded in the browser, not verified</span>
      </h2>
      <Facts
        facts={TIMES.map((name) => {
          const seconds = parts.claims[name]
          return [name, typeof seconds === 'number' ? showDate(seconds * 1000) : '']
        })}
      />
      <div class="columns">
        <pre tabindex={0} role="group" aria-label="Header">
          {JSON.stringify(parts.header, undefined, 2)}
        </pre>
        <pre tabindex={0} role="group" aria-label="Claims">
          {JSON.stringify(parts.claims, undefined, 2)}
        </pre>
      </div>
    </section>
  )
}
