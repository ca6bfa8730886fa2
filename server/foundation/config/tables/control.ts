import { AT_START, SECRET_FILE, boolean, choice, list, seconds, string } from '../spec.ts'

export const MAX_NAMESPACE_LENGTH = 64

/** The namespaces of the development profile begin with this. */
export const DEV_NAMESPACE_PREFIX = 'dev.'

/** What gateways of one upstream agree on: users, revocations, kills. */
export const CONTROL = {
  'upstream-control': boolean(
    'yes',
    'Share users, revocations and kills among all gateways in the namespace. With `no`, each gateway has its own.',
    AT_START,
  ),
  'upstream-namespace': string(
    'default',
    'Gateways in the same namespace share users and revocations. Setting it accepts sharing channels with other deployments on the same upstream. Use letters, digits, `.`, `_` and `-`.',
    {
      ...AT_START,
      check: ([name = '']) =>
        /^[A-Za-z0-9._-]+$/.test(name) && name.length <= MAX_NAMESPACE_LENGTH
          ? undefined
          : `argument must be 1 to ${MAX_NAMESPACE_LENGTH} letters, digits, dots, underscores or hyphens`,
    },
  ),
  'node-name': string(
    '',
    'Display name of this gateway. Empty uses the host name and port.',
    AT_START,
  ),
  'upstream-lease': seconds(
    10,
    'How long a disconnected gateway keeps serving without learning of new revocations.',
    { ...AT_START, min: 3 },
  ),
  'upstream-control-loss': choice(
    'closed',
    ['closed', 'open'],
    'What a gateway does when its lease expires: stop delivering (`closed`) or continue with its last known state (`open`).',
  ),
  'upstream-rejoin-wait': seconds(
    10,
    'After the upstream loses its state, how long a gateway that was disconnected waits for its known peers to restore it. 0 disables the wait.',
  ),
  'upstream-create-namespace': boolean(
    'yes',
    'Allow a gateway without stored state to create the namespace. With `no`, it stays unready until another gateway restores it.',
  ),
  'upstream-durability': string(
    '',
    "A change is durable once it is in the upstream's log and on a gateway's disk. `replicas <n>` also requires that many upstream replicas, and `aof` the upstream's append-only file.",
    {
      phrase: true,
      check: ([text = '']) =>
        /^(?:|aof|replicas [1-9]\d?)$/.test(text)
          ? undefined
          : "argument must be 'aof', 'replicas <n>' or empty",
    },
  ),
  'upstream-local-users': list(
    '',
    'Users that this gateway does not share. They come from its own file, even while the upstream is down.',
    AT_START,
  ),
  'upstream-control-key-file': string(
    '',
    'File with one or two keys of at least 32 bytes, one per line. The first signs shared entries and calls between gateways, and either verifies them. If empty, any client with write access to the upstream can send admin commands to gateways.',
    { ...AT_START, ...SECRET_FILE },
  ),
}
