/** Moves the focus to the heading of the view, from where Tab and the shortcuts work. */
export function focusHeading(): void {
  document.querySelector<HTMLElement>('main h1')?.focus({ preventScroll: true })
}

/** Notes where the focus is. @returns A function that puts it back, or on the heading if that place is gone. */
export function rememberFocus(): () => void {
  const place = document.activeElement
  return () => {
    if (place instanceof HTMLElement && place.isConnected && place !== document.body)
      place.focus({ preventScroll: true })
    else focusHeading()
  }
}
