import { errorText } from '../model/errors.ts'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { Field, Form } from '../components/fields.tsx'
import { logIn, webSocketUrl } from '../model/session.ts'
import type { Session } from '../model/session.ts'
import { useAction } from '../model/resource.ts'
import { savedLogin } from '../model/ticket.ts'
import { Brand } from '../components/brand.tsx'

/** Resumes the session saved in this tab, or asks for an ACL user and its password. */
export function LoginView(props: {
  /** Why the previous session ended, unless the operator logged out. */
  readonly reason: string | undefined
  readonly onSession: (session: Session) => void
}) {
  const { reason, onSession } = props
  const [saved, setSaved] = useState(savedLogin)
  const [user, setUser] = useState(saved?.user ?? '')
  const [password, setPassword] = useState('')
  const { error, isRunning, run } = useAction()
  // Loaded while the operator types, and again after a failure.
  const url = useMemo(webSocketUrl, [error])
  const userField = useRef<HTMLInputElement>(null)
  const passwordField = useRef<HTMLInputElement>(null)
  // `autofocus` works once for a page, so not after a logout.
  useLayoutEffect(() => userField.current?.focus(), [saved])
  useLayoutEffect(() => {
    if (!saved) return
    void run(async () => onSession(await logIn(await url, saved))).then(() => setSaved(undefined))
  }, [])

  const submit = async (): Promise<void> => {
    const isIn = await run(async () => onSession(await logIn(await url, { user, password })))
    if (isIn) return
    passwordField.current?.focus()
    passwordField.current?.select()
  }

  if (saved) {
    return (
      <main class="login">
        <div class="card">
          <h1>
            <Brand />
          </h1>
          <p class="quiet" role="status">
            Resuming your session ...
          </p>
        </div>
      </main>
    )
  }
  return (
    <main class="login">
      <Form class="card" onSubmit={() => void submit()}>
        <h1>
          <Brand />
        </h1>
        <p class="quiet">Log in as an ACL user with a password.</p>
        <Field label="User">
          <input
            name="user"
            value={user}
            required
            ref={userField}
            autocomplete="username"
            autocapitalize="off"
            spellcheck={false}
            onInput={(event) => setUser(event.currentTarget.value)}
          />
        </Field>
        <Field label="Password">
          <input
            name="password"
            type="password"
            ref={passwordField}
            value={password}
            required
            autocomplete="current-password"
            onInput={(event) => setPassword(event.currentTarget.value)}
          />
        </Field>
        <button type="submit" class="primary" disabled={isRunning} data-action>
          Log in
        </button>
        <p class="bad" role="alert" data-testid="login-problem">
          {error === undefined ? reason : errorText(error)}
        </p>
        <p class="quiet small">
          Sends <code>AUTH user password</code> over a WebSocket. The password is not stored: this
          tab keeps a session ticket until you log out.
        </p>
      </Form>
    </main>
  )
}
