const resume = ({ page }) => page.chat.resumeStream()

/** How a page leaves an answer, and how it returns. */
const ABSENCES = {
  reload: {
    // The page is rendered at once, so its messages are stale if the answer ends before it resumes.
    leave(subject) {
      subject.close()
      subject.open()
    },
    resume,
  },
  'later visit': {
    leave: (subject) => subject.close(),
    resume(subject) {
      subject.open()
      return resume(subject)
    },
  },
  'short outage': {
    leave: ({ network }) => network.disconnect(),
    resume: ({ network }) => network.restore(),
  },
  'long outage': {
    async leave(subject) {
      await subject.network.disconnect()
      await subject.expire()
    },
    resume({ network, page }) {
      network.restore()
      // What `useChat` calls when the page becomes visible.
      return page.chat['~resumeStreamIfDisconnected']()
    },
  },
  stop: { leave: ({ page }) => page.chat.stop(), resume },
}

/** `isFinished`: the request ends while the page is away. */
export const INTERRUPTIONS = [
  ...['reload', 'short outage', 'long outage', 'stop'].map((kind) => ({ kind, isFinished: false })),
  ...Object.keys(ABSENCES).map((kind) => ({ kind, isFinished: true })),
  { kind: 'cancel', isFinished: false },
]

/** Asks a question, and interrupts the answer where it is held. `isEager`: the user replies before that. @returns The outcome. */
export async function interrupt(subject, { kind, isFinished, isEager }) {
  if (kind === 'cancel') return subject.cancelAndFollowUp()
  const hold = await subject.askUntilHeld()
  if (isEager) await subject.page.reply()
  await ABSENCES[kind].leave(subject)
  if (isFinished) {
    hold.release()
    await Promise.all(subject.background)
  }
  const resumed = ABSENCES[kind].resume(subject)
  if (!isFinished) {
    await Promise.race([subject.nextResponse(), resumed])
    // A resume that fails never catches up.
    await Promise.race([subject.page.catchUp(hold), resumed ?? subject.page.idle()])
    hold.release()
  }
  await resumed
  await subject.page.attend()
  return subject.outcome()
}
