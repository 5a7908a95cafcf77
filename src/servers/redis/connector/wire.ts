/** What a program and its Redis say to each other. */
import { Command } from 'ioredis';
import type { Reader, Wire } from '../../../clients/programs/wire.ts';
import { readMessage } from './resp.ts';

/** What a library says when it connects, and to keep a connection, is no command of the program's. */
const greetings: ReadonlySet<string> = new Set([
  ...['auth', 'client', 'command', 'hello', 'info', 'ping', 'quit', 'select'],
]);
/** After one of these a server speaks without being asked. */
const subscriptions: ReadonlySet<string> = new Set(['monitor', 'psubscribe', 'ssubscribe', 'subscribe']);

export const addresses: Wire['addresses'] = ({ host, port, user = '', password }) => ({
  URL: `redis://${password ? `${encodeURIComponent(user)}:${encodeURIComponent(password)}@` : ''}${host}:${port}`,
});

export const readers: Wire['readers'] = () => (): Reader => {
  let subscribes = false;
  return {
    frame: readMessage,
    request(bytes) {
      const [name = '', ...args] = [readMessage(bytes)?.value].flat().map(String);
      const called = name.toLowerCase();
      if (greetings.has(called)) return {};
      subscribes = subscriptions.has(called);
      const key = new Command(called, args).getKeys()[0]?.toString();
      return { command: { operation: `redis.${called}`, key, args }, isLast: subscribes };
    },
    hear(bytes) {
      const message = readMessage(bytes);
      // In RESP 3 a subscription is confirmed by a push.
      if (!message || (message.isPush && !subscribes)) return message;
      const { end, value } = message;
      return { end, reply: value instanceof Error ? { refusal: value.message } : { value } };
    },
  };
};
