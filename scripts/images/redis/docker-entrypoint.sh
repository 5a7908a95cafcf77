#!/bin/sh
# As in the official image, options without a command are passed to redis-server, which runs as a non-root user.
set -e

case "${1:-}" in
  -* | *.conf) set -- redis-server "$@" ;;
esac

if [ "$1" = redis-server ]; then
  shift
  config=
  case "${1:-}" in
    *.conf)
      config=$1
      shift
      ;;
  esac
  # The official image is compiled without protected mode, which would refuse connections from outside the container.
  set -- redis-server ${config:+"$config"} --protected-mode no "$@"
  if [ "$(id -u)" = 0 ]; then
    chown redis:redis .
    set -- setpriv --reuid=redis --regid=redis --clear-groups -- "$@"
  fi
fi

exec "$@"
