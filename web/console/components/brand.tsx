/** The mark, one message that fans out to three, and the name. */
export function Brand() {
  return (
    <span class="brand">
      <svg viewBox="0 0 32 32" aria-hidden="true">
        <rect width="32" height="32" rx="8" />
        <path d="M9 16h16M11 16c7 0 5-7 12-7M11 16c7 0 5 7 12 7" />
        <circle cx="9" cy="16" r="3.5" />
      </svg>
      Respcast <span class="quiet">console</span>
    </span>
  )
}
