import type { ComponentType } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ConnectionState } from '../../client/index.ts'
import { Brand } from '../components/brand.tsx'
import { LogDrawer } from '../components/commands.tsx'
import { ConfirmHost } from '../components/dialog.tsx'
import { OutageNote } from '../components/problem.tsx'
import { causeText } from '../model/errors.ts'
import { focusHeading } from '../model/focus.ts'
import { showSeconds } from '../model/format.ts'
import { answerConfirmation, dismissNotice, notice } from '../model/messages.ts'
import { go, linkTo, route } from '../model/route.ts'
import { SESSION_EXPIRED, SessionContext, useSession } from '../model/session.ts'
import type { Session } from '../model/session.ts'
import { LoginView } from '../views/login.tsx'
import { HelpDialog, listenToShortcuts } from './shortcuts.tsx'
import { VIEW_GROUPS, viewNamed, VIEWS, type View } from './views.tsx'

/** The console: a login, then the views. */
export function App() {
  const [session, setSession] = useState<Session>()
  const [reason, setReason] = useState<string>()
  const logOut = (why?: string): void => {
    session?.end()
    setSession(undefined)
    setReason(why)
  }
  const isExpired = session?.isExpired ?? false
  useLayoutEffect(() => {
    if (isExpired) logOut(SESSION_EXPIRED)
  }, [isExpired])
  if (!session) return <LoginView reason={reason} onSession={setSession} />
  return (
    <SessionContext.Provider value={session}>
      <Shell onLogOut={() => logOut()} />
    </SessionContext.Provider>
  )
}

/** Frame of every view: navigation, connection, command log, questions and notices. */
function Shell({ onLogOut }: { readonly onLogOut: () => void }) {
  const session = useSession()
  const [showsLog, setShowsLog] = useState(false)
  const [showsHelp, setShowsHelp] = useState(false)
  const view = viewNamed(route.value.view)
  // The page of another item starts over.
  const place = view.parent ? `${view.name}?${route.value.parameters.toString()}` : view.name

  // Layout effects run before the page is painted: a key pressed at once is handled, and keeps the focus that it set.
  useLayoutEffect(() => {
    session.sampler.start()
    const end = listenToShortcuts({
      go: (letter) => {
        const target = VIEWS.find((each) => each.letter === letter)
        if (target) go(target.name)
      },
      help: () => setShowsHelp(true),
      toggleLog: () => setShowsLog((shown) => !shown),
    })
    return () => {
      end()
      answerConfirmation(false)
      dismissNotice()
    }
  }, [session])
  // A question belongs to the place where it was asked, and to that connection: after a restart, its IDs name other things.
  useLayoutEffect(() => answerConfirmation(false), [route.value, session.state.value.status])

  return (
    <div class="shell" data-log={showsLog}>
      <a class="skip" href="#main" onClick={skipToMain}>
        Skip to main content
      </a>
      <StatusBar
        showsLog={showsLog}
        onToggleLog={() => setShowsLog(!showsLog)}
        onHelp={() => setShowsHelp(true)}
        onLogOut={onLogOut}
      />
      <Navigation current={view.parent ?? view.name} />
      <ViewHost key={place} view={view} />
      {showsLog && <LogDrawer onClose={() => setShowsLog(false)} />}
      {showsHelp && <HelpDialog onClose={() => setShowsHelp(false)} />}
      <ConfirmHost />
      <NoticeLine />
    </div>
  )
}

/** Loads the code of a view, and shows it. */
function ViewHost({ view }: { readonly view: View }) {
  const [{ Loaded, hasFailed }, setState] = useState<{ Loaded?: ComponentType; hasFailed?: true }>(
    {},
  )
  const isStale = useSession().outage.value !== undefined
  useLayoutEffect(() => {
    document.title = `${view.title} – Respcast console`
    view.load().then(
      (component) => setState({ Loaded: component }),
      () => setState({ hasFailed: true }),
    )
  }, [])
  useLayoutEffect(() => {
    // Keyboard and screen reader users continue from the heading.
    focusHeading()
    scrollTo(0, 0)
  }, [Loaded])
  if (Loaded)
    return (
      <main id="main" data-testid={`view-${view.name}`} data-stale={isStale}>
        <OutageNote />
        <Loaded />
      </main>
    )
  return (
    <main id="main">
      <h1 tabindex={-1}>{view.title}</h1>
      {hasFailed ? (
        <p class="problem" role="alert">
          <strong>This view could not be loaded.</strong> The server is unreachable or was upgraded.
          Reload the page.
        </p>
      ) : (
        <p class="quiet">Loading ...</p>
      )}
    </main>
  )
}

/** The address holds the view: the link must not change it. */
function skipToMain(event: Event): void {
  event.preventDefault()
  document.querySelector<HTMLElement>('main h1')?.focus()
}

function NoticeLine() {
  const current = notice.value
  return (
    <div class="notice-line" role="status" data-testid="notice">
      {current && (
        <p data-failed={current.failed}>
          {current.text}
          <button type="button" class="plain" aria-label="Dismiss" onClick={dismissNotice}>
            ✕
          </button>
        </p>
      )}
    </div>
  )
}

/** The list of views: a column, on a phone a row that scrolls. */
function Navigation({ current }: { readonly current: string }) {
  const { tail, outage } = useSession()
  const list = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    // On a phone the list is a row that scrolls.
    const link = list.current?.querySelector('[aria-current]')
    link?.scrollIntoView({ block: 'nearest', inline: 'center' })
  }, [current])
  const isTailing = tail.value?.isOn.value && !outage.value
  return (
    <nav aria-label="Views" ref={list}>
      {VIEW_GROUPS.map(({ title, views }) => (
        <section key={title}>
          <h2>{title}</h2>
          <ul>
            {views.map((view) => (
              <li key={view.name}>
                <a
                  href={linkTo(view.name)}
                  aria-current={view.name === current ? 'page' : undefined}
                >
                  <svg viewBox="0 0 16 16" aria-hidden="true">
                    <path d={view.icon} />
                  </svg>
                  {view.title}
                  {view.name === 'tail' && isTailing && <span class="dot" title="listening" />}
                </a>
              </li>
            ))}
          </ul>
        </section>
      ))}
    </nav>
  )
}

const STATUS_TEXTS: Readonly<Record<ConnectionState['status'], string>> = {
  idle: 'Not connected',
  connecting: 'Connecting',
  authenticating: 'Logging in',
  online: 'Online',
  waiting: 'Reconnecting',
  offline: 'Offline',
  denied: 'Denied',
  closed: 'Closed',
}

/** The user, the state of the connection, and the actions of every view. */
function StatusBar(props: {
  readonly showsLog: boolean
  readonly onToggleLog: () => void
  readonly onHelp: () => void
  readonly onLogOut: () => void
}) {
  const session = useSession()
  const state = session.state.value
  const isSilent = state.status === 'online' && session.outage.value !== undefined
  return (
    <header class="top">
      <Brand />
      <p class="status" role="status" data-status={state.status} data-testid="status">
        <span class="status-name" data-silent={isSilent}>
          {isSilent ? 'No response' : STATUS_TEXTS[state.status]}
        </span>{' '}
        <span class="quiet">{detailOf(state) || `as ${session.user}`}</span>
        {state.status === 'denied' && (
          <button type="button" onClick={() => session.client.retry()}>
            Retry
          </button>
        )}
      </p>
      <div class="actions">
        <button type="button" aria-pressed={props.showsLog} onClick={() => props.onToggleLog()}>
          Log
        </button>
        <button type="button" aria-label="Keyboard shortcuts" onClick={() => props.onHelp()}>
          ?
        </button>
        <button type="button" onClick={() => props.onLogOut()}>
          Log out
        </button>
      </div>
    </header>
  )
}

function detailOf(state: ConnectionState): string {
  if (!('cause' in state)) return ''
  const next = 'retryInMs' in state ? ` Retrying in ${showSeconds(state.retryInMs / 1000)}.` : ''
  return causeText(state.cause) + next
}
