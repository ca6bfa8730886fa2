#!/bin/sh
# The image's `respcast`. Unless the arguments name a configuration, the server and its health check use the mounted file, or else
# the variables of `respcast init --env`.
file=/etc/respcast/respcast.conf
case "$*" in
  '' | healthcheck | 'healthcheck --healthz')
    if [ -e $file ]; then
      set -- "$@" $file
    else
      [ -n "${RESPCAST_PASSWORD-}" ] || echo "respcast: there is no $file, so the server reads the variables of: init --env" >&2
      set -- "$@" --platform
    fi
    ;;
esac
# The user `backend` of deploy/compose. Compose cannot escape a password for a `user` line, so each byte is written as \xNN here.
password=${RESPCAST_COMPOSE_PASSWORD-}
if [ -n "$password" ] && [ -z "${RESPCAST_CONF_USER+set}" ]; then
  rules="\">$(printf %s "$password" | od -An -v -tx1 | tr -d ' \n' | sed 's/../\\x&/g')\""
  # 0.5.0 read backslashes as escapes, so a backend may log in with their result. That needs a text that is valid between quotes.
  case $(printf %s "$password" | sed 's/\\.//g' | tr '\n' '"') in
    "$password" | *[\"\\]*) ;;
    *) rules="$rules \">$password\"" ;;
  esac
  export RESPCAST_CONF_USER="backend on $rules allchannels +@all"
fi
# Caps the young generation of V8, which otherwise grows during a burst of connections.
exec node --max-semi-space-size=8 /opt/respcast/dist/server/main.js "$@"
