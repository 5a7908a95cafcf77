/** How the lab relay handles ZooKeeper connections. */
import type { Wire } from '../../../clients/programs/wire.ts';
import { framing, xids, ZooKeeperDecoder } from './decoder.ts';
import { usualSessionTimeout } from './protocol.ts';

export const addresses: Wire['addresses'] = ({ host, port, sessionTimeout = usualSessionTimeout }) => ({
  HOSTS: `${host}:${port}`,
  SESSION_TIMEOUT: String(sessionTimeout),
});

export const decoder: Wire['decoder'] = (listener) => new ZooKeeperDecoder(listener);

export const frameRequest: Wire['frameRequest'] = (bytes) => {
  const end = framing.lengthAt(bytes, 0);
  return end === undefined || end > bytes.length ? undefined : { end, isHeartbeat: bytes.readInt32BE(4) === xids.ping };
};

export const frameReply: Wire['frameReply'] = frameRequest;

/** Crash points match a command's arguments. Closing a session and the parts of a multi are not crash points. */
export const recorded: Wire['recorded'] = (command) => {
  if (command.operation === 'zookeeper.close') return undefined;
  return command.operation === 'zookeeper.multi' ? { ...command, args: [] } : command;
};
