/** ZooKeeper's four-letter commands, each of which uses its own connection. Source: ZooKeeper Administrator's Guide. */

import { NoResponseError } from '../../common/platform/timeouts.ts';
import { openSocket, type SecureEndpoint } from '../core/tls-socket.ts';

/**
 * Sends a four-letter command and returns the response. Use this to check a server before opening a session, because
 * ZooKeeper accepts connections before it is ready, and a session opened too early can hang.
 * @param limit Timeout in milliseconds.
 * @throws if the server does not respond in time.
 */
export function fourLetterWord(endpoint: SecureEndpoint, word: string, limit = 500): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const socket = openSocket(endpoint, () => socket.write(word));
  const timer = setTimeout(() => socket.destroy(new NoResponseError()), limit);
  let response = '';
  socket.setEncoding('utf8');
  socket.on('data', (chunk: string) => {
    response += chunk;
  });
  socket.on('error', reject);
  socket.on('close', () => {
    clearTimeout(timer);
    if (response === '') reject(new NoResponseError());
    else resolve(response);
  });
  return promise;
}
