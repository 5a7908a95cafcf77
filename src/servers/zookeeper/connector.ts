/** The ZooKeeper client passed to the code under test. Every request and watch event is traced. */

import { AsyncResource } from 'node:async_hooks';
import type { NodeStat, Watch, ZooKeeper } from '../../common/learner-api/api.ts';
import type { ClientLink } from '../../common/protocol/client-messages.ts';
import { skippedTime } from '../instrumentation/skipped-time.ts';
import type { Tracer, WatchListener } from '../instrumentation/tracer.ts';
import type { ZooKeeperError } from './connector/errors.ts';
import { openZooKeeper } from './connector/open-session.ts';
import { defaultSessionTimeout } from './connector/protocol.ts';

/**
 * Opens a ZooKeeper session through the lab's link.
 * @throws ZooKeeperFailure 'ConnectionLoss' if no session is established within twice the session timeout.
 */
export async function connectZooKeeper(link: ClientLink, tracer: Tracer, service: string): Promise<ZooKeeper> {
  const client = await openZooKeeper(`${link.host}:${link.port}`, link.sessionTimeout ?? defaultSessionTimeout);
  tracer.onEnd(() => void client.close());
  const report = (): void => tracer.session(service, client.library, client.session);
  client.onState((state) => {
    if (state === 'connected') report();
  });
  report();
  return traced(client, tracer, service);
}

function traced(client: ZooKeeper, tracer: Tracer, service: string): ZooKeeper {
  const sendTraced = <T>(
    name: string,
    args: readonly unknown[],
    send: (onWatchEvent: WatchListener) => Promise<T>,
    recorded?: (reply: T) => unknown,
  ): Promise<T> =>
    tracer.command<T>(
      {
        operation: `zookeeper.${name}`,
        connection: client,
        inOrder: true,
        service,
        key: String(args[0]),
        args: args.filter((arg) => arg !== undefined),
        session: () => client.session,
        refused: (error) => !(error as ZooKeeperError).sent || (error as ZooKeeperError).answered,
        ...(recorded ? { recorded } : {}),
      },
      send,
    );
  return {
    library: client.library,
    get state() {
      return client.state;
    },
    get session() {
      return client.session;
    },
    get sessionTimeout() {
      return client.sessionTimeout;
    },
    get validUntil() {
      // The code under test compares this time with a clock that includes skipped time.
      return client.validUntil && client.validUntil + skippedTime.total;
    },
    onState: (listener) => client.onState(listener),
    create: (path, data, mode) => sendTraced('create', [path, data, mode], () => client.create(path, data, mode)),
    delete: (path, version) => sendTraced('delete', [path, version], () => client.delete(path, version)),
    exists: (path, watch) =>
      sendTraced(
        'exists',
        [path, mark(watch)],
        (onWatchEvent) => client.exists(path, tracedWatch(watch, onWatchEvent)),
        short,
      ),
    get: (path, watch) =>
      sendTraced(
        'get',
        [path, mark(watch)],
        (onWatchEvent) => client.get(path, tracedWatch(watch, onWatchEvent)),
        ({ data }) => data,
      ),
    set: (path, data, version) =>
      sendTraced('set', [path, data, version], () => client.set(path, data, version), short),
    children: (path, watch) =>
      sendTraced('children', [path, mark(watch)], (onWatchEvent) =>
        client.children(path, tracedWatch(watch, onWatchEvent)),
      ),
    sync: (path) => sendTraced('sync', [path], () => client.sync(path)),
    close: () => client.close(),
  };
}

/** Returns the placeholder that represents a watch argument in the history. */
function mark(watch: Watch | undefined): string | undefined {
  return watch && 'watch';
}

/**
 * Wraps a watch to record its event in the history. Commands sent by the callback belong to the operation that set the
 * watch.
 */
function tracedWatch(watch: Watch | undefined, onWatchEvent: WatchListener): Watch | undefined {
  return (
    watch &&
    AsyncResource.bind((event) => {
      onWatchEvent(event.path, event.type);
      watch(event);
    })
  );
}

function short(stat: NodeStat | undefined): unknown {
  return stat ? { czxid: String(stat.czxid), version: stat.version, ephemeralOwner: stat.ephemeralOwner } : null;
}

export { connectZooKeeper as connect };
