/** ZooKeeper as a client's code is handed it: each request is told to the tracer, and so is what a watch tells. */

import { AsyncResource } from 'node:async_hooks';
import type { Tracer, WatchListener } from '../../instrumentation/tracer.ts';
import type { NodeStat, Watch, ZooKeeper } from '../../learner-api/api.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';
import type { ZooKeeperError } from './connector/errors.ts';
import { openZooKeeper } from './connector/open-session.ts';
import { defaultSessionTimeout } from './connector/protocol.ts';

/**
 * Begins a session at a ZooKeeper through the lab's link.
 * @throws ZooKeeperFailure 'ConnectionLoss' when there is no session after twice its timeout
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
  const ask = <T>(
    name: string,
    args: readonly unknown[],
    send: (notice: WatchListener) => Promise<T>,
    told?: (reply: T) => unknown,
  ): Promise<T> =>
    tracer.command<T>(
      {
        operation: `zookeeper.${name}`,
        inOrder: true,
        service,
        key: String(args[0]),
        args: args.filter((arg) => arg !== undefined),
        session: () => client.session,
        refused: (error) => !(error as ZooKeeperError).sent || (error as ZooKeeperError).answered,
        ...(told ? { told } : {}),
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
      return client.validUntil;
    },
    onState: (listener) => client.onState(listener),
    create: (path, data, mode) => ask('create', [path, data, mode], () => client.create(path, data, mode)),
    delete: (path, version) => ask('delete', [path, version], () => client.delete(path, version)),
    exists: (path, watch) =>
      ask('exists', [path, mark(watch)], (notice) => client.exists(path, told(watch, notice)), short),
    get: (path, watch) =>
      ask(
        'get',
        [path, mark(watch)],
        (notice) => client.get(path, told(watch, notice)),
        ({ data }) => data,
      ),
    set: (path, data, version) => ask('set', [path, data, version], () => client.set(path, data, version), short),
    children: (path, watch) =>
      ask('children', [path, mark(watch)], (notice) => client.children(path, told(watch, notice))),
    sync: (path) => ask('sync', [path], () => client.sync(path)),
    close: () => client.close(),
  };
}

/** What the history has in the place of a watch. */
function mark(watch: Watch | undefined): string | undefined {
  return watch && 'watch';
}

/** The watch as it was, told of on the history; what it sends belongs to the operation that has set it. */
function told(watch: Watch | undefined, notice: WatchListener): Watch | undefined {
  return (
    watch &&
    AsyncResource.bind((event) => {
      notice(event.path, event.type);
      watch(event);
    })
  );
}

function short(stat: NodeStat | undefined): unknown {
  return stat ? { czxid: String(stat.czxid), version: stat.version, ephemeralOwner: stat.ephemeralOwner } : null;
}

export { connectZooKeeper as connect };
