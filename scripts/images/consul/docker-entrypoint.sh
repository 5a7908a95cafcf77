#!/bin/sh
# As in the official image, 'agent' starts Consul as a non-root user with the default data and config folders.
set -e

case "${1:-}" in
  -*) set -- consul "$@" ;;
  agent)
    shift
    set -- consul agent -data-dir=/consul/data -config-dir=/consul/config "$@"
    ;;
esac

if [ "$1" = consul ] && [ "$(id -u)" = 0 ]; then
  chown consul /consul/data
  set -- setpriv --reuid=consul --regid=consul --clear-groups -- "$@"
fi

exec "$@"
