#!/bin/sh
# As in the official image, the first start initializes the data with the same arguments as the server. Root can then
# log in from any host with MYSQL_ROOT_PASSWORD, and MYSQL_DATABASE exists.
set -e

case "${1:-}" in
  -*) set -- mysqld "$@" ;;
esac

if [ "$1" = mysqld ]; then
  shift
  set -- /opt/mysql/bin/mysqld --no-defaults --user=mysql --datadir=/var/lib/mysql --socket=socket "$@"
  if [ ! -d /var/lib/mysql/mysql ]; then
    users=/run/users.sql
    {
      echo "CREATE USER root@'%' IDENTIFIED BY '${MYSQL_ROOT_PASSWORD:?}';"
      echo "GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;"
      if [ -n "$MYSQL_DATABASE" ]; then echo "CREATE DATABASE \`$MYSQL_DATABASE\` CHARACTER SET utf8mb4;"; fi
    } >"$users"
    chown mysql:mysql "$users"
    chmod 600 "$users"
    "$@" --initialize-insecure
    set -- "$@" --init-file="$users"
  fi
fi

exec "$@"
