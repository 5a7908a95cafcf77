/** How the lab relay handles Redis connections. */
import type { Wire } from '../../../clients/programs/wire.ts';
import { RedisDecoder } from './decoder.ts';
import { isPublication } from './replies.ts';
import { readMessage } from './resp.ts';

export const addresses: Wire['addresses'] = ({ host, port, user = '', password }) => ({
  URL: `redis://${password ? `${encodeURIComponent(user)}:${encodeURIComponent(password)}@` : ''}${host}:${port}`,
});

export const decoder: Wire['decoder'] = (listener) => new RedisDecoder(listener);

export const frameRequest: Wire['frameRequest'] = readMessage;

export const frameReply: Wire['frameReply'] = (bytes) => {
  const message = readMessage(bytes);
  return message && { end: message.end, isPublication: message.isPush && isPublication(message.value) };
};
