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
# Caps the young generation of V8, which otherwise grows during a burst of connections.
exec node --max-semi-space-size=8 /opt/respcast/dist/server/main.js "$@"
