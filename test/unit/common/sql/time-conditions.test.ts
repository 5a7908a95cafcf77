import assert from 'node:assert/strict';
import { analyze } from '../../../../src/common/sql/analyze.ts';
import { mayDependOnTime } from '../../../../src/common/sql/predicates.ts';

describe('a poll', () => {
  it('may depend on the time through a condition, a result, a stored time, a view or a routine', () => {
    for (const [sql, expected] of Object.entries({
      'SELECT id FROM outbox WHERE sent_at IS NULL FOR UPDATE SKIP LOCKED': false,
      'UPDATE outbox SET sent_at = now() WHERE id = 1': false,
      "SELECT id FROM outbox WHERE note = 'now()' ORDER BY created_timestamp": false,
      'SELECT pg_try_advisory_lock(1)': false,
      "SELECT id FROM outbox WHERE due < now() - interval '3 s'": true,
      'SELECT id FROM outbox JOIN lease ON until < CURRENT_TIMESTAMP': true,
      'DELETE FROM outbox WHERE due <= unix_timestamp()': true,
      "SELECT * FROM pgmq.read('jobs', 30, 1)": true,
      'SELECT claim_job()': true,
      'SELECT id, now() - created AS age FROM outbox': true,
      "UPDATE outbox SET state = CASE WHEN due < now() THEN 'late' END WHERE id = 1": true,
      'SELECT id FROM public."Ripe"': true,
      'CALL relay()': true,
      'SELECT id FROM outbox WHERE sent_at > due': true,
      'SELECT id FROM outbox WHERE due NOT BETWEEN created AND sent_at': true,
      'SELECT id FROM outbox WHERE sent_at >= due': true,
      'UPDATE outbox SET sent = unix_timestamp() WHERE id = 1': true,
      'UPDATE outbox SET sent = extract(epoch FROM now()) WHERE id = 1': true,
      'SELECT id FROM account WHERE balance - reserved < 0': false,
      'UPDATE outbox SET tries = tries + 1 WHERE sent_at IS NULL': false,
      "SELECT id FROM outbox WHERE sent_at - created > '3 s'": true,
      'SELECT id FROM outbox WHERE timestampdiff(second, created, sent_at) > 3': true,
    }))
      assert.equal(
        mayDependOnTime(analyze(sql, 'postgres'), { opaque: new Set(['ripe']), columns: new Set(['sent_at']) }),
        expected,
        sql,
      );
  });
});
