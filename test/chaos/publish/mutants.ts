/** Edits of the server's source and the guarantee that each breaks. */
export const PUBLISH_MUTANTS = [
  {
    name: 'ids are not checked',
    file: 'server/fleet/broker/redis/once-script.ts',
    search: 'if first then return',
    replace: 'if false then return',
    breaks: 'at most once',
  },
  {
    name: 'each gateway has its own ids',
    file: 'server/fleet/broker/redis/topology/shared-upstream.ts',
    search: 'if (!this.sharesIds)',
    replace: 'if (true)',
    breaks: 'at most once',
  },
  {
    name: 'a pipeline continues after a failure',
    file: 'server/commands/command/guards/pipeline.ts',
    search: 'if (isFinal && ',
    replace: 'if (',
    breaks: 'in order',
  },
  {
    name: 'every failure is an outage',
    file: 'shared/protocol/hook/health.ts',
    search: 'return isFinal',
    replace: 'return false',
    breaks: 'retries succeed',
  },
  {
    name: 'status 500 always blames the message',
    file: 'server/hook/call-error.ts',
    search: "['error', [",
    replace: "['message', [",
    breaks: 'retries succeed',
  },
  {
    name: 'a message ends with its sender',
    file: 'server/commands/command/dispatch.ts',
    search: '!this.#hooked.reauthorize(client)',
    replace: 'true',
    breaks: 'stored messages arrive',
  },
  {
    name: 'a member that is null is malformed',
    file: 'shared/protocol/hook/answer.ts',
    search: 'return value === null || ',
    replace: 'return ',
    breaks: 'retries succeed',
  },
]
