import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import { recorded } from '../../support/histories/read-recording.ts';

describe('two transactions that one operation runs at the same time', () => {
  it('each have their changes drawn at their own commit', () => {
    const [first, second] = [1, 2];
    const statements = [
      [first, 'BEGIN'],
      [second, 'BEGIN'],
      [first, "UPDATE account SET balance = 1 WHERE owner = 'ann'"],
      [first, "UPDATE account SET balance = 1 WHERE owner = 'bob'"],
      [second, "UPDATE account SET balance = 2 WHERE owner = 'cat'"],
      [second, "UPDATE account SET balance = 2 WHERE owner = 'dan'"],
      [second, 'COMMIT'],
      [first, 'COMMIT'],
    ] as const;
    const commands = statements.flatMap(([connection, sql], i) => {
      const op = i + 1;
      const fields = {
        process: 'A',
        operation: 'postgres.query',
        service: 'db',
        op,
        parent: 0,
        request: 0,
        connection,
      };
      const open = sql === 'COMMIT' ? undefined : connection;
      return [
        { ...fields, type: 'invoke', time: op * 2e6, transaction: connection, value: [sql] },
        { ...fields, type: 'ok', time: op * 2e6 + 1e6, transaction: open, value: { rowCount: 1 } },
      ];
    });
    // A journal lists the transactions in the order of their writes.
    const changes = ['ann', 'bob', 'cat', 'dan'].map((owner, i) => ({
      ...{ type: 'state', time: 30e6 + i, since: (i + 3) * 2e6 + 1, service: 'db', key: `account/${owner}` },
      ...{ value: '{}', owner: null, left: null, cause: 'update', by: 'A', transaction: i < 2 ? '700' : '701' },
    }));
    const request = { type: 'invoke', time: 0, process: 'A', operation: 'order', op: 0 };
    const events = [request, ...commands, ...changes].map((event, index) => ({ ...event, index }) as HistoryEvent);
    const { header } = recorded('saga/naive/late-refusal');
    const services = [{ id: 'db', kind: 'postgres', version: '' }];
    const model = new RunModel({ ...header, processes: ['A'], links: ['A>db'], services }, events);

    const { rows } = sequenceOf(model);
    const drawnAt = model.states.map(
      ({ index }) => /\d+/.exec(rows.find((row) => row.events.includes(index))?.id ?? '')?.[0],
    );
    assert.deepEqual(drawnAt, ['8', '8', '7', '7']);
  });
});
