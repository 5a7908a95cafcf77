/** Redis protocol support for the lab relay. */
import type { WireProtocol } from '../../instrumentation/wire/wire-protocol.ts';
import { RedisDecoder } from './decoder.ts';
import { isPublication } from './replies.ts';
import { readMessage } from './resp.ts';

export const addresses: WireProtocol['addresses'] = ({ host, port, user = '', password }) => ({
  URL: `redis://${password ? `${encodeURIComponent(user)}:${encodeURIComponent(password)}@` : ''}${host}:${port}`,
});

export const decoder: WireProtocol['decoder'] = (listener) => new RedisDecoder(listener);

export const frameRequest: WireProtocol['frameRequest'] = readMessage;

export const frameReply: WireProtocol['frameReply'] = (bytes) => {
  const message = readMessage(bytes);
  return message && { end: message.end, isPublication: message.isPush && isPublication(message.value) };
};
