#!/bin/sh
# Supports only the command that the official image runs: zkServer.sh start-foreground.
set -e

if [ "$1" != start-foreground ]; then
  echo "usage: zkServer.sh start-foreground" >&2
  exit 2
fi

# shellcheck disable=SC2086 # the JVM flags need word splitting
exec java $SERVER_JVMFLAGS $JVMFLAGS -Dzookeeper.log.dir="$ZOO_LOG_DIR" \
  -cp "$ZOO_CONF_DIR:/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar" \
  org.apache.zookeeper.server.quorum.QuorumPeerMain "${2:-$ZOO_CONF_DIR/zoo.cfg}"
