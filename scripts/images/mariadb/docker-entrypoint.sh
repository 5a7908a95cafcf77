#!/bin/sh
# As in the official image, root can log in from any host with MARIADB_ROOT_PASSWORD, and MARIADB_DATABASE is created.
set -e

case "${1:-}" in
  -*) set -- mariadbd "$@" ;;
esac

if [ "$1" = mariadbd ]; then
  if [ -z "$MARIADB_ROOT_PASSWORD" ]; then
    echo "Error: Database is uninitialized and password option is not specified" >&2
    exit 1
  fi
  users=/run/users.sql
  : >"$users"
  if [ ! -e /run/initialized ]; then
    {
      echo "DELETE FROM mysql.global_priv WHERE User <> 'mariadb.sys';"
      echo 'FLUSH PRIVILEGES;'
      echo "CREATE USER root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';"
      echo "GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;"
      if [ -n "$MARIADB_DATABASE" ]; then echo "CREATE DATABASE IF NOT EXISTS \`$MARIADB_DATABASE\`;"; fi
    } >"$users"
    touch /run/initialized
  fi
  chown mysql:mysql "$users"
  chmod 600 "$users"
  shift
  exec mariadbd --no-defaults --user=mysql --datadir=/var/lib/mysql --socket=socket --init-file="$users" "$@"
fi

exec "$@"
