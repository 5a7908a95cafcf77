/** ZooKeeper's four-letter words: one question, one answer, one connection. Source: ZooKeeper Administrator's Guide. */

import { NoResponseError } from '../../platform/timeouts.ts';
import { openSocket, type SecureEndpoint } from '../core/tls-socket.ts';

/**
 * Asks with a four-letter word. ZooKeeper accepts connections before it serves, and a session begun then can hang, so
 * this comes first.
 * @param limit ms
 * @throws when nothing is answered within the limit
 */
export function fourLetterWord(endpoint: SecureEndpoint, word: string, limit = 500): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const socket = openSocket(endpoint, () => socket.write(word));
  const timer = setTimeout(() => socket.destroy(new NoResponseError()), limit);
  let answer = '';
  socket.setEncoding('utf8');
  socket.on('data', (chunk: string) => {
    answer += chunk;
  });
  socket.on('error', reject);
  socket.on('close', () => {
    clearTimeout(timer);
    if (answer === '') reject(new NoResponseError());
    else resolve(answer);
  });
  return promise;
}
