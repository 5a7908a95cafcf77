/** ZooKeeper protocol support for the lab relay. */
import type { WireProtocol } from '../../instrumentation/wire/wire-protocol.ts';
import { framing, xids, ZooKeeperDecoder } from './decoder.ts';
import { defaultSessionTimeout } from './protocol.ts';

export const addresses: WireProtocol['addresses'] = ({ host, port, sessionTimeout = defaultSessionTimeout }) => ({
  HOSTS: `${host}:${port}`,
  SESSION_TIMEOUT: String(sessionTimeout),
});

export const decoder: WireProtocol['decoder'] = (listener) => new ZooKeeperDecoder(listener);

export const frameRequest: WireProtocol['frameRequest'] = (bytes) => {
  const end = framing.lengthAt(bytes, 0);
  return end === undefined || end > bytes.length ? undefined : { end, isHeartbeat: bytes.readInt32BE(4) === xids.ping };
};

export const frameReply: WireProtocol['frameReply'] = frameRequest;

/**
 * Selects the command data to record. Crash points are matched against recorded commands and their arguments. Session
 * close requests and the operations inside a `multi` request must not trigger a crash point, so they are omitted.
 */
export const recorded: WireProtocol['recorded'] = (command) => {
  if (command.operation === 'zookeeper.close') return undefined;
  return command.operation === 'zookeeper.multi' ? { ...command, args: [] } : command;
};
