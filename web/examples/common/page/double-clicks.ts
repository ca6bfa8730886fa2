/**
 * Makes a double click on a button count once, unless the button has `data-repeats`. Disabling the button is not enough: the first
 * click can move another one under the pointer.
 */
export function ignoreDoubleClicks(): void {
  addEventListener(
    'click',
    (event) => {
      const button = (event.target as Element).closest('button:not([data-repeats])')
      if (event.detail < 2 || !button) return
      event.preventDefault()
      event.stopPropagation()
    },
    true,
  )
}
