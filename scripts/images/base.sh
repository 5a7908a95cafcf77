#!/bin/sh
# Performs the post-install steps that the servers need, because their packages are only extracted, not installed.
# usage: base.sh <root file system folder>
set -e
cd "$1"

rm -rf usr/share/doc usr/share/man usr/share/locale usr/share/i18n
ln -s ../lib/jvm/default-java/bin/java usr/bin/java
cp usr/share/libc-bin/nsswitch.conf etc/nsswitch.conf
ldconfig -r .
rm -rf var/run
ln -s /run var/run

echo root:x:0:0::/root:/bin/sh >etc/passwd
echo root:x:0: >etc/group
number=100
for user in redis zookeeper postgres consul mysql; do
  number=$((number + 1))
  echo "$user:x:$number:$number::/:/bin/sh" >>etc/passwd
  echo "$user:x:$number:" >>etc/group
done

own() {
  user=$1
  shift
  mkdir -p "$@"
  chown "$(grep "^$user:" etc/passwd | cut -d: -f3,4)" "$@"
}
own redis data
own zookeeper conf datalog logs
own postgres var/lib/postgresql/data
own consul consul/data consul/config
own mysql var/lib/mysql
mkdir -p docker-entrypoint-initdb.d
chmod 1777 var/lib/postgresql/data
sed -i "s/^#\?listen_addresses = .*/listen_addresses = '*'/" usr/share/postgresql/17/postgresql.conf.sample
