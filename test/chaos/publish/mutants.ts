/** Edits of the built server after which a retry is delivered twice. */
export const PUBLISH_MUTANTS = [
  {
    name: 'ids are not checked',
    file: 'server/broker/redis/once-script.js',
    search: 'if first then return',
    replace: 'if false then return',
  },
  {
    name: 'each gateway has its own ids',
    file: 'server/broker/redis/topology/shared-upstream.js',
    search: 'if (!this.sharesIds)',
    replace: 'if (true)',
  },
]
