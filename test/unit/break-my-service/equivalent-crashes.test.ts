import assert from 'node:assert/strict';
import type { Catalog } from '../../../src/break-my-service/deploy/data/catalog.ts';
import type { Execution } from '../../../src/break-my-service/run/execution.ts';
import type { CaseRun } from '../../../src/break-my-service/run/run-case.ts';
import { EquivalentCrashes } from '../../../src/break-my-service/search/equivalent-crashes.ts';
import type { AppCase } from '../../../src/common/protocol/app/cases.ts';
import { ServiceTrace } from '../../support/app/service-trace.ts';

const catalog: Catalog = {
  database: undefined,
  tables: new Set(['item', 'sale']),
  indirect: new Set(['listing', 'total']),
  triggered: new Set(),
  times: new Set(),
  foreignKeys: [],
};
const catalogs = new Map(['postgres', 'mariadb'].map((kind) => [kind, catalog]));
const crash = (step: Execution, side: 'before' | 'after', order = [1, 2]): AppCase =>
  ({ scenario: 'one', order, faults: [{ fault: 'crash', ...step[side] }] }) as AppCase;

/** A crash after a write, whose request got the given status. */
const crashed = (step: Execution, status?: number): CaseRun =>
  ({
    planned: crash(step, 'after'),
    stage: { injected: [{ step: { attempt: { response: { status } } } }] },
  }) as unknown as CaseRun;

/** Scripts a request that sends some commands between two Redis writes. Lowercase commands go to Redis. */
function around(between: readonly string[], server: 'postgres' | 'mariadb' = 'postgres') {
  const service = new ServiceTrace();
  const connect = service.request();
  const [redis, sql] = [connect('redis'), connect(server)];
  const first = redis('set lock 1');
  for (const command of between)
    (/^[a-z]/.test(command) ? redis : sql)(command, { value: 1, ...(command === 'BEGIN' && { transaction: 'open' }) });
  const second = redis('del lock');
  const plan = (): EquivalentCrashes =>
    new EquivalentCrashes(
      [{ stage: { trace: service.trace }, planned: { scenario: 'one', order: [1, 2], faults: [] } }],
      catalogs,
    );
  const isSkipped = (runs = [crashed(first), crashed(second)], planned = crash(second, 'before')): boolean => {
    const crashes = plan();
    for (const run of runs) crashes.record(run);
    return crashes.has(planned);
  };
  return { steps: service.trace.steps, first, second, isSkipped };
}

describe('a crash before a write', () => {
  it('is equivalent to the crash after the previous write if the request only read in between', () => {
    for (const between of [[], ['get stock', 'ping'], ['SELECT 1', 'BEGIN', 'SELECT id FROM item FOR UPDATE']])
      assert.ok(around(between).isSkipped(), between.join());
    assert.ok(around(['SET autocommit=1', 'SELECT count(*) FROM item'], 'mariadb').isSkipped());
  });

  it('runs after anything that may outlive the process', () => {
    for (const [server, ...between] of [
      ['postgres', 'incr count'],
      ['postgres', 'getex stock'],
      ['postgres', 'publish news 1'],
      ['postgres', 'unheard-of key'],
      ['postgres', 'UPDATE item SET id = 1'],
      ['postgres', 'BEGIN', 'INSERT INTO sale VALUES (DEFAULT)'],
      ['postgres', "SELECT nextval('ids') FROM item"],
      ['postgres', 'BEGIN', 'SELECT pg_advisory_lock(1)'],
      ['postgres', 'SELECT total() FROM item'],
      ['postgres', 'SELECT id FROM listing'],
      ['postgres', 'SELECT id FROM unknown'],
      ['mariadb', 'BEGIN', 'UPDATE item SET id = 1'],
      ['mariadb', 'BEGIN', 'SET autocommit=1'],
      ['mariadb', 'SET GLOBAL read_only = 1'],
      ['mariadb', 'SET autocommit=1, GLOBAL read_only = 1'],
      ['mariadb', 'SET GLOBAL read_only = 1; SELECT id FROM item'],
      ['mariadb', "SELECT id FROM item INTO OUTFILE 'items'"],
    ] as const)
      assert.ok(!around(between, server).isSkipped(), between.join());
  });

  it('runs unless the crashes after both writes have passed, before any response', () => {
    const { first, second, isSkipped } = around([]);
    for (const runs of [[], [crashed(first)], [crashed(second)], [crashed(first), crashed(second, 200)]])
      assert.ok(!isSkipped(runs));
  });

  it('runs before the first write, and in another order of the requests', () => {
    const { first, second, isSkipped } = around([]);
    for (const planned of [crash(first, 'before'), crash(second, 'after'), crash(second, 'before', [2, 1])])
      assert.ok(!isSkipped(undefined, planned));
  });

  it('runs if the writes overlap, or if anything else writes', () => {
    const overlapping = around([]);
    overlapping.first.time = overlapping.second.issuedAt + 1;
    assert.ok(!overlapping.isSkipped());
    const background = around([]);
    background.steps.unshift({ ...background.first, attempt: undefined, time: 0 });
    assert.ok(!background.isSkipped());
  });
});
