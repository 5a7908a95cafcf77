import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { zkSessionPause } from '../../../src/labs/zk-session-pause/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { useStepMode } from '../../support/labs/step-session.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

/** A fault search paused A past its lease, and A then deleted B's lock. */
const failure = join(import.meta.dirname, '../../fixtures/paused-holder.jsonl');
const choice = { challenge: 'found', client: 'naive', moves: [] };

describe('a found failure in step mode', function () {
  this.timeout(120_000);
  const step = useStepMode(redisLock);
  const folder = scratchFolder();

  it('reproduces the violation without polling, and passes in another order', async () => {
    const { challenge, verdict, end } = await step({ ...choice, failure });
    assert.deepEqual([verdict?.name, end?.reached, challenge.solution.length], ['held-by-two', true, 9]);
    const moves = [...challenge.solution.slice(0, 2), 'finish'];
    assert.equal((await step({ ...choice, found: challenge.found, moves })).verdict?.outcome, 'holds');
  });

  it('says why a failure has no moves', async () => {
    const changes: [RegExp, string, RegExp][] = [
      [/"target":"A"/g, '"target":"redis"', /no move for its fault ".*redis/],
      [/"name":"held-by-two"/, '"name":"lost-while-working"', /about time/],
      [/"scene":"break"/, '"scene":"crash"', /not from this lab's fault search/],
    ];
    for (const [from, to, message] of changes) {
      const changed = await folder.write('h.jsonl', readFileSync(failure, 'utf8').replace(from, to));
      await assert.rejects(step({ ...choice, failure: changed }), { code: 'not-steppable', message });
    }
  });

  it('refuses requests that the lab does not have', async () => {
    const requests = [{ process: 'A', operation: 'pay' }];
    const found = { violation: 'held-by-two', client: 'naive', processes: ['A'], requests, solution: [] };
    await assert.rejects(step({ ...choice, found }), { code: 'bad-schedule' });
  });

  itInFullSuite('does not claim to reproduce a failure that the code no longer has', async () => {
    await assert.rejects(step({ ...choice, client: 'solution', failure }), /did not reproduce/);
  });
});

describe('a session that expires while a command is held', () => {
  const step = useStepMode(zkSessionPause);

  itInFullSuite('does not carry the command into the next session', async () => {
    const requests = ['acquire', 'write', 'release'].map((operation) => ({
      process: 'A',
      operation,
      key: '/order-42',
      value: 0,
    }));
    const found = { violation: 'stale-write', client: 'naive', processes: ['A'], requests, solution: [] };
    const moves = ['run A', ...Array(3).fill('run A>zookeeper'), 'expire-session A>zookeeper', 'finish'];
    const { verdict, skipped } = await step({ ...choice, client: 'solution', found, moves });
    assert.deepEqual([skipped, verdict?.outcome], [[], 'holds'], verdict?.sentence.en);
  });
});
