import assert from 'node:assert/strict';
import fc from 'fast-check';
import { describeTimeSkip } from '../../../src/common/text/duration.ts';
import { postgresJournal } from '../../../src/course/workloads/services/postgres-journal.ts';
import { postgresTimeUse, setupWithSkippedTime } from '../../../src/servers/postgres/clock.ts';
import { mentionsRedisClock } from '../../../src/servers/redis/clock.ts';

describe('time skip text and statement analysis', () => {
  it('describes a skip in both languages', () => {
    assert.deepEqual(describeTimeSkip(3600.01e9), { en: '1 h passes', 'zh-cn': '过了 1 小时' });
    assert.equal(describeTimeSkip(365 * 86_400e9).en, '365 days pass');
  });

  it('rewrites SQL clocks, but not strings, comments or other names', () => {
    const clocks = ['now()', 'NOW ( )', 'current_timestamp(3)', 'pg_catalog.clock_timestamp()'];
    const others = ["'it''s now()'", "E'\\' now()'", '"now()"', "-- it's now()\n", '/* now() */', 'snow()', 'my.now()'];
    const property = fc.property(fc.array(fc.constantFrom(...clocks, ...others)), (parts) => {
      const shifts = setupWithSkippedTime(parts.join(', ')).split('interval').length - 1;
      assert.equal(shifts, parts.filter((part) => clocks.includes(part)).length);
    });
    fc.assert(property, { seed: 1 });
  });

  it('keeps the change journal in real time', () => {
    assert.equal(setupWithSkippedTime(postgresJournal), postgresJournal);
  });

  it('recognizes clocks that cannot be advanced', () => {
    assert.equal(postgresTimeUse('SELECT now() - xact_start FROM pg_stat_activity'), 'fixed-clock');
    assert.ok(mentionsRedisClock('await redis.pexpireat(key, deadline)'));
    assert.ok(!mentionsRedisClock('const expireAt = time + ttl; await redis.pexpire(key, ttl)'));
  });
});
