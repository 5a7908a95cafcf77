/** Writes the connection log that ../connection-log.ts describes. */
import { appendFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { beforeMethod, safely } from './patch.ts';

export function hookConnections(log: string, blocked: readonly string[]): void {
  const logged = new Set<string>();
  function connected(this: Socket): void {
    const { remoteAddress, remotePort } = this;
    if (!remoteAddress) return;
    const host = remoteAddress.replace(/^::ffff:/, '');
    const isBlocked = blocked.includes(`${/^(?:127\.|::1$)/.test(host) ? 'local' : 'remote'}:${remotePort}`);
    const line = `${isBlocked ? 'blocked' : 'open'} ${host} ${remotePort}\n`;
    if (!logged.has(line)) safely(() => appendFileSync(log, line));
    logged.add(line);
    if (isBlocked) this.destroy(new Error(`Distributed Lab blocked the connection to ${host}:${remotePort}.`));
  }
  // Pending writes also wait for this event, so the listener must come first.
  beforeMethod<Socket>(Socket.prototype, 'connect', (socket) => socket.prependOnceListener('connect', connected));
}
