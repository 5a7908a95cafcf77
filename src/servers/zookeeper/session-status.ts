/** Sessions, as a ZooKeeper tells of them. Source: ZooKeeper Administrator's Guide, "The Four Letter Words". */

import type { Endpoint } from '../core/admin.ts';
import type { RawStat } from './connector/node-zookeeper-client.ts';
import { fourLetterWord } from './four-letter-word.ts';

/** A busy server may take so long to answer, ms. */
const timeout = 3000;

/** Session of an ephemeral node, as ZooKeeper writes it in its log and in `cons`; undefined for a persistent node. */
export function sessionOf({ ephemeralOwner }: RawStat): string | undefined {
  const id = ephemeralOwner.readBigUInt64BE();
  return id === 0n ? undefined : `0x${id.toString(16)}`;
}

/** Whether a session has a connection to the server. */
export type IsConnected = (session: string) => Promise<boolean>;

/**
 * Asks the server for its connections. To be asked after an answer on a session of our own: ZooKeeper does one thing at a
 * time, and closes the connection of a session that it has ended before it answers anybody else.
 * Where it cannot be told (a server that forbids the word, a connection that another member of the ensemble may have):
 * always true.
 */
export async function connectionsOf(endpoint: Endpoint): Promise<IsConnected> {
  const ask = (word: string): Promise<string> => fourLetterWord(endpoint, word, timeout).catch(() => '');
  const isAlone = /^Mode: standalone/m.test(await ask('srvr'));
  return async (session) => {
    const connections = isAlone ? await ask('cons') : '';
    return !/^ \//m.test(connections) || new RegExp(`\\bsid=${session}\\b`).test(connections);
  };
}
