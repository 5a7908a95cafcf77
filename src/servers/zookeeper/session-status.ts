/** Reads session status from ZooKeeper. Source: ZooKeeper Administrator's Guide, "The Four Letter Words". */

import type { Endpoint } from '../core/admin.ts';
import type { RawStat } from './connector/node-zookeeper-client.ts';
import { fourLetterWord } from './four-letter-word.ts';

/** Timeout in milliseconds, long enough for a busy server. */
const timeout = 3000;

/**
 * Returns an ephemeral node's session ID, formatted as in ZooKeeper's log and `cons` output, or undefined for a
 * persistent node.
 */
export function sessionOf({ ephemeralOwner }: RawStat): string | undefined {
  const id = ephemeralOwner.readBigUInt64BE();
  return id === 0n ? undefined : `0x${id.toString(16)}`;
}

/** Returns whether a session is connected to the server. */
export type IsConnected = (session: string) => Promise<boolean>;

/**
 * Returns a function that looks for a session in the server's connection list. Call that function only after receiving
 * a response on your own session. ZooKeeper processes requests in order, so the response guarantees that sessions that
 * ended earlier have been disconnected.
 * The function also returns true if the session's status is unknown. The status is unknown if the server disallows
 * `cons`, or if the session could be connected to another ensemble member.
 */
export async function connectionsOf(endpoint: Endpoint): Promise<IsConnected> {
  const send = (word: string): Promise<string> => fourLetterWord(endpoint, word, timeout).catch(() => '');
  const isStandalone = /^Mode: standalone/m.test(await send('srvr'));
  return async (session) => {
    const connections = isStandalone ? await send('cons') : '';
    return !/^ \//m.test(connections) || new RegExp(`\\bsid=${session}\\b`).test(connections);
  };
}
