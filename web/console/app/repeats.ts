/**
 * Makes a double click, or a held Enter key, count once. A fast server has answered before the second click, which would repeat the action
 * or hit whatever the first one put under the pointer.
 */
export function ignoreRepeats(): void {
  let first: EventTarget | null = null
  const stop = (event: Event): void => {
    event.preventDefault()
    event.stopPropagation()
  }
  const onClick = (event: MouseEvent): void => {
    const { detail, target } = event
    if (detail <= 1) first = target
    else if (target !== first || (target instanceof Element && target.closest('[data-action]')))
      stop(event)
  }
  const onKey = (event: KeyboardEvent): void => {
    const isText = event.target instanceof HTMLTextAreaElement
    if (event.repeat && event.key === 'Enter' && !isText) stop(event)
  }
  document.addEventListener('click', onClick, { capture: true })
  document.addEventListener('keydown', onKey, { capture: true })
}
