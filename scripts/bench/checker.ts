/**
 * Times the mutual exclusion checker on synthetic histories. Each operation in these histories consists of an
 * invocation event and a completion event. The benchmark then times `dlab check` on long histories built by repeating
 * each lab's recordings.
 * Usage: npm run bench:checker -- [lab…]
 */

import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { formatDuration } from '../../src/common/text/duration.ts';
import { analyzeHolds } from '../../src/engine/checkers/locks/model/hold-intervals.ts';
import { labs } from '../../src/labs/index.ts';
import { exitWithUsage } from '../usage.ts';
import { measureScaling } from './check-scaling.ts';
import { median } from './statistics.ts';

const names = process.argv.slice(2);
if (!names.every((name) => labs.some(({ id }) => id === name))) exitWithUsage('bench:checker -- [lab…]', labs);

const key = 'lock:order-42';
const clients = 50;
const lease = 10_000_000;

/**
 * Generates a history in which 50 clients take turns acquiring and releasing a lock. If `broken` is set, a client near
 * the end acquires the lock while it is still held.
 */
function makeHistory(operations: number, broken: boolean): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  let time = 0;
  const add = (operation: string, op: number, process: string, granted: object): void => {
    const common = { process, operation, op, key };
    events.push({ type: 'invoke', index: events.length, time, ...common });
    time += 1_000;
    events.push({ type: 'ok', index: events.length, time, ...common, ...granted });
  };
  for (let op = 0; op < operations; op += 2) {
    const process = `client-${(op / 2) % clients}`;
    add('acquire', op, process, { token: `token-${op}`, lease: { from: time, length: lease } });
    if (broken && op === Math.floor(operations * 0.45) * 2) add('acquire', operations + 1, 'intruder', {});
    time += 1_000;
    add('release', op + 1, process, {});
  }
  return events;
}

for (const operations of [40_000, 1_000_000]) {
  for (const broken of [false, true]) {
    const events = makeHistory(operations, broken);
    const times: number[] = [];
    for (let round = 0; round < 5; round++) {
      const began = process.hrtime.bigint();
      const { violation } = analyzeHolds(events, key);
      times.push(Number(process.hrtime.bigint() - began));
      if ((violation !== undefined) !== broken)
        throw new Error('The checker returned the wrong result for this history.');
    }
    const what = `${operations.toLocaleString('en')} operations, ${broken ? 'with a violation' : 'valid'}`;
    console.log(`${what}: median ${formatDuration(median(times))}, first ${formatDuration(times[0] ?? 0)}`);
  }
}

console.log();
if (!measureScaling(labs.filter(({ id }) => names.length === 0 || names.includes(id)))) process.exitCode = 1;
