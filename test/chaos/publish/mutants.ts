/** Edits of the server's source after which a retry is delivered twice. */
export const PUBLISH_MUTANTS = [
  {
    name: 'ids are not checked',
    file: 'server/broker/redis/once-script.ts',
    search: 'if first then return',
    replace: 'if false then return',
  },
  {
    name: 'each gateway has its own ids',
    file: 'server/broker/redis/topology/shared-upstream.ts',
    search: 'if (!this.sharesIds)',
    replace: 'if (true)',
  },
]
