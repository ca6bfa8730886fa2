/** The headings of a page as fragments of an address. Comments in samples are no headings. */
export function anchorsOf(page: string): string[] {
  const prose = page.replaceAll(/^ *```[^]*?^ *```$/gm, '')
  return [...prose.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
}
