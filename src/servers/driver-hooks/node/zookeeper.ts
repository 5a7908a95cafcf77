/** node-zookeeper-client queues a request during the user's call and encodes it just before writing it. */
import { captureOrigin } from './capture.ts';
import { afterMethod, beforeMethod, type Class, type ModuleHook } from './patch.ts';
import { expectCommand } from './sockets.ts';

/** A retry queues the same request again. */
const tracked = new WeakSet<object>();

function hookConnection({ prototype }: Class): void {
  beforeMethod(prototype, 'queue', (_connection, [request]) => {
    if (!request || tracked.has(request)) return;
    tracked.add(request);
    const origin = captureOrigin('lock');
    afterMethod<unknown, Buffer>(request, 'toBuffer', (_request, chunk) => expectCommand([chunk], origin));
  });
}

export const zooKeeperHooks: readonly ModuleHook[] = [
  [/\/node-zookeeper-client\/lib\/ConnectionManager\.js$/, hookConnection],
];
