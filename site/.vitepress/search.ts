import type { DefaultTheme } from 'vitepress'

/** Options of the local search. VitePress sends these functions to the browser as text, so they cannot use outer variables. */
export const SEARCH: DefaultTheme.LocalSearchOptions = {
  detailedView: true,
  miniSearch: {
    options: {
      // Every word of a query must match, so the filler words of a question are left out.
      processTerm: (term) =>
        /^(a|an|are|can|do|does|how|i|is|my|not|the|to|what)$/i.test(term)
          ? null
          : term.toLowerCase(),
    },
    searchOptions: {
      combineWith: 'AND',
      fuzzy: (term) => (term.length > 5 ? 0.2 : false),
      boostDocument: (id: string) => (/\/(concepts|troubleshooting|commands)\./.test(id) ? 2 : 1),
    },
  },
}
