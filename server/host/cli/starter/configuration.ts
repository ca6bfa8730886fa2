import { EVENT_FEED } from '../../../../shared/protocol/event-channels.ts'
import { OWN_ISSUER, OWN_MAX_LIFETIME } from '../../../foundation/config/starter/defaults.ts'
import { CEILING } from '../../../foundation/config/starter/users.ts'
import type { InitOptions } from './options.ts'
import { BACKEND_ENV } from './variables.ts'

/** The files that the configuration names. */
export const USERS = 'users.acl'
export const SECRET = 'jwt-secret'
export const HOOK_SECRET = 'hook-secret'

const CREATE_SECRET = `# To create the secret: (umask 077; echo "whsec_$(openssl rand -base64 32)" > ${HOOK_SECRET})\n`

/** The text of `respcast.conf`. */
export function configurationText({ issuer, audience, origins, rules }: InitOptions): string {
  const hasHook = rules['publish-hook'].length > 0
  const lines = (name: keyof typeof rules, example: string): string =>
    rules[name].map((rule) => `${name} ${rule}`).join('\n') || `# ${name} ${example}`
  return `# See docs/reference/directives.md for all directives. To check for errors and security warnings: respcast --check respcast.conf

# Ports: RESP for backends, WebSocket for browsers, and the admin console with /metrics. All listen on loopback only.
# To accept remote browsers, set http-bind and ws-allowed-origins.
port 6380
http-port 8080
admin-port 8081
${origins.length === 0 ? '' : `ws-allowed-origins ${origins.join(' ')}\n`}
# The playground is a test page at / on http-port. Turn it on during development.
# http-playground yes

# The backend API on http-port, for the user backend alone. admin-port serves it to all password users.
http-api yes
http-api-users backend

# Users, and the roles that tokens refer to. ACL SAVE and acl-autosave rewrite this file.
aclfile ${USERS}
acl-autosave yes

# Token issuer: the expected iss and aud claims, and the shared secret (HS256). For an issuer that uses
# public keys, set jwt-algorithms and either jwt-jwks-url or jwt-public-key-file.
jwt-issuer ${issuer}
jwt-audience ${audience}
jwt-secret-file ${SECRET}

# Permission boundary: a token never grants more than this ACL user is allowed. To use other channel names,
# add them to the users ${CEILING} and backend in ${USERS}.
jwt-ceiling ${CEILING}

# A sign-out, removal or recheck is kept for the longest lifetime that a token may have. An hour sustains 69 a second, and 24 hours 2.9.
# The tokens of respcast/backend live 15 minutes.
${issuer === OWN_ISSUER ? '' : '# '}jwt-max-lifetime ${OWN_MAX_LIFETIME}

# Optional: let clients resume after a reconnect, and see who is in a room.
${lines('history', 'room:* sender yes')}
${lines('presence', 'room:*')}

# Optional: stream a model's answers. See docs/guides/answers.md.
# history answer:* count 20000 age 600 bytes 4mb

# Optional: let respcast bench measure clients that resume.
# history bench:*

# Optional: let your backend check or store messages from browsers before they are delivered. See docs/guides/publishing.md.
${hasHook ? '' : CREATE_SECRET}# Your backend needs the same secret, as RESPCAST_HOOK_SECRET in ${BACKEND_ENV}.
${lines('publish-hook', 'room:* http://127.0.0.1:3000/respcast/publish')}
${hasHook ? '' : '# '}publish-hook-secret-file ${HOOK_SECRET}

# Optional: keep joins, leaves, connects and disconnects on one channel, which your backend can consume.
# notify-events members sessions feed
# history ${EVENT_FEED}
`
}
