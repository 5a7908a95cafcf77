/** The recorded runs predate the fields that the migration adds, so every test that reads them also covers it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { migrate } from '../../../../src/common/history/migration/migrate.ts';
import { parseHistory } from '../../../../src/common/history/read.ts';
import type { History } from '../../../../src/common/protocol/history.ts';
import { runModelOf } from '../../../../src/common/run-model/run-model.ts';
import { recorded } from '../../../support/histories/read-recording.ts';
import { recordedCalls } from '../../../support/histories/recorded-calls.ts';
import { ServicesScript } from '../../engine/checkers/support/service-history-builder.ts';

const fixture = (name: string): History => parseHistory(readFileSync(`test/fixtures/${name}.jsonl`)).history;

describe('a history of an earlier version', () => {
  it('gets the request and the server of each command, and the links of each process', () => {
    const saga = runModelOf(fixture('saga-dead-coordinator-reference').events);
    const nested = saga.commands.filter((one) => saga.parentOf(one)?.parent !== undefined);
    assert.ok(nested.length > 0);
    for (const { invoke } of nested) assert.ok(saga.requests.some(({ op }) => op === invoke.request));

    const { header, events } = fixture('redis-lock-wrong-release-naive');
    assert.deepEqual(header.links, ['A>redis', 'B>redis', 'C>redis']);
    assert.deepEqual([...new Set(runModelOf(events).commands.map(({ service }) => service))], ['redis']);
  });

  it('gets a connection of its own for a write that committed outside the open transaction', () => {
    const model = runModelOf(recorded('idempotency/wrong/charges-outside-the-transaction/lost-answer').events);
    const [inside, outside] = [2000002, 2000003].map((op) => model.operations.get(op)?.invoke);
    assert.deepEqual([inside?.transaction, outside?.transaction], [2000001, undefined]);
    assert.notEqual(inside?.connection, outside?.connection);
  });

  it('gets a transaction for the writes that a COMMIT without a BEGIN follows', () => {
    const script = new ServicesScript();
    const parent = script.operation([0], 'A', 'order', {});
    const sender = { process: 'A', service: 'db', operation: 'mariadb.query' };
    const [write = -1, commit] = ['UPDATE stock SET n = 1', 'COMMIT'].map((sql, i) =>
      script.command([2 * i + 1, 2 * i + 2], parent, sender, [sql]),
    );
    const model = runModelOf(script.events);
    assert.equal(model.commitOf(model.operations.get(write) ?? assert.fail())?.op, commit);
  });

  it('gets the call that each fault hit', () => {
    const { lostRequest, unavailable, late, duplicate, replayed } = recordedCalls();
    const hit = [lostRequest, unavailable, late, duplicate, replayed].map(({ events }) => {
      const { faults, operations } = runModelOf(events);
      return operations.get(faults[0]?.command ?? -1)?.name;
    });
    assert.deepEqual(hit, [...Array(4).fill('call POST /reserve'), 'call POST /charges']);
  });

  it('gets the name of a stale write', () => {
    const { header, events } = recorded('zk-session-pause/wrong/token-is-not-compared/frozen-holder');
    const unnamed = events.map((event) => ({ ...event, request: undefined, name: undefined }));
    const verdict = migrate({ header, events: unnamed }).events.findLast((event) => event.type === 'verdict');
    assert.equal(verdict?.name, 'stale-write');
  });

  it('is migrated only once', () => {
    const history = fixture('two-phase-commit-in-doubt-reference');
    assert.equal(migrate(history).events, history.events);
  });
});
