import assert from 'node:assert/strict';
import { clientError } from '../../../../src/engine/processes/client-errors.ts';

const advice = (error: string): string => clientError({ kind: 'threw', process: 'A', error, stack: '' }).next?.en ?? '';

describe('the advice for a thrown error', () => {
  it('mentions the connection for the connection errors of each driver', () => {
    for (const error of [
      "Stream isn't writeable and enableOfflineQueue options is false",
      'MaxRetriesPerRequestError: Reached the max retries per request limit (which is 0).',
      'Connection is closed.',
      'Connection terminated unexpectedly',
      'ZooKeeperError: ConnectionLoss: /order-42/lock-',
      'read ECONNRESET',
      'OperationalError: server closed the connection unexpectedly',
      'redis.clients.jedis.exceptions.JedisConnectionException: Failed to create socket.',
      'EOF',
      "stock did not respond to 'reserve' (no reply within 500 ms), so the outcome is unknown.",
      'The program exited (exit code 1). redis.exceptions.ConnectionError: Error 111',
    ]) {
      assert.match(advice(error), /connection breaks/, error);
    }
  });

  it('matches the cause of other errors', () => {
    for (const [error, expected] of [
      ['stop', /^Fix the cause/],
      ['ReferenceError: connection is not defined', /^Fix the cause/],
      ["TypeError: Cannot read properties of undefined (reading 'connection')", /^Fix the cause/],
      ['The program used more than 640 MB of memory and was killed.', /grows without limit/],
      ['The program wrote more than 1 MB on one line and was killed.', /^Print less/],
      ['The program exited (exit code 3).', /keep running/],
      ['The program responded with {id, which is not valid JSON.', /one line of JSON/],
      ['ReplyError: ERR syntax error', /rejected a command/],
      ['ZooKeeperError: SessionExpired: /a', /ephemeral nodes/],
      ["ModuleNotFoundError: No module named 'redis'", /pip install redis/],
    ] as const) {
      assert.match(advice(error), expected, error);
    }
  });
});
