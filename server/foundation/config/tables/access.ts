import {
  AT_START,
  SECRET_FILE,
  LONG_MAX,
  boolean,
  choice,
  integer,
  lines,
  string,
} from '../spec.ts'

/** Users, passwords and the rights of administrators. */
export const ACL = {
  requirepass: string('', 'Password of the default user. Empty means no password.', {
    sensitive: true,
    credential: 'password',
  }),
  aclfile: string('', 'File that stores the ACL users. Cannot be combined with `user` lines.', {
    ...AT_START,
    file: SECRET_FILE.file,
  }),
  user: lines('Defines a user: a name and ACL rules, as for `ACL SETUSER`.', {
    ...AT_START,
    sensitive: true,
    fileOnly: true,
    check: (words) => (words.length === 0 ? 'wrong number of arguments' : undefined),
  }),
  'acl-pubsub-default': choice(
    'resetchannels',
    ['allchannels', 'resetchannels'],
    'Default channel permissions of new users and token sessions: all or none.',
  ),
  'acl-autosave': boolean('yes', 'Save `aclfile`, if set, after each change to a user.'),
  'acllog-max-len': integer(128, [0, LONG_MAX], 'Maximum length of the ACL LOG.', {
    unit: 'entries',
  }),
  'enable-protected-configs': choice(
    'no',
    ['no', 'yes', 'local'],
    'Which clients can change protected directives with CONFIG SET.',
    AT_START,
  ),
  'rename-command': lines('Renames a command. An empty new name disables it.', {
    ...AT_START,
    fileOnly: true,
    check: (words) => (words.length === 2 ? undefined : 'wrong number of arguments'),
  }),
}
