import assert from 'node:assert/strict';
import { text } from '../../../../../src/common/text/text.ts';
import { waitsOf } from '../../../../../src/engine/checkers/transactions/row-lock-waits.ts';
import type { OpenItemReader } from '../../../../../src/engine/checkers/transactions/unfinished-work.ts';
import { checkUnfinished } from '../../../../../src/engine/checkers/transactions/unfinished-work.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const openIn: OpenItemReader = ({ key, value }) => {
  const [table, id = ''] = key.split('/');
  if (table !== 'outbox' || JSON.parse(value ?? '{}').sent) return undefined;
  return { id, what: text('an unsent message', '未发送的消息') };
};

const stream = (...ids: readonly string[]): unknown => ({
  length: 3,
  last: '1-3',
  groups: [
    {
      name: 'stock',
      delivered: '1-3',
      consumers: ['one'],
      pending: ids.map((id) => ({ id, consumer: 'one', deliveries: 1 })),
    },
  ],
});

describe('checkUnfinished', () => {
  it("reports a prepared transaction, using the server's start time", () => {
    const script = new ServicesScript();
    const op = script.operation([100], 'coordinator', 'transfer', { id: 't-1' });
    const target = { process: 'coordinator', service: 'inventory', line: 33 };
    script.command([110, 112], op, target, [`PREPARE TRANSACTION 't-1'`]);
    script.state(180, 'inventory', 'prepared/t-1', '{"gid":"t-1"}', { cause: 'prepared', since: 111 });
    script.state(2411, 'inventory', 'prepared/t-1', '{"gid":"t-1"}', { cause: 'seen', since: 111 });
    const result = checkUnfinished(script.events);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'left-open');
    assert.deepEqual([result.operations, result.guilty, result.line?.line], [[0], 1, 33]);
    assert.deepEqual(result.interval, { from: 111e6, to: 2411e6 });
  });

  it('reports the longest wait that a prepared transaction caused', () => {
    const script = new ServicesScript();
    script.state(180, 'accounts', 'prepared/o-1', '{"gid":"o-1"}', { cause: 'prepared', since: 111 });
    const waits = (...pids: readonly number[]): unknown =>
      pids.map((pid) => ({ pid, for: 'account/ann', blockedBy: [{ prepared: 'o-1' }], statement: 'UPDATE' }));
    script.state(300, 'accounts', 'waiting/account-service', waits(7), { cause: 'waiting', since: 200 });
    script.state(500, 'accounts', 'waiting/account-service', waits(7, 8), { cause: 'waiting', since: 200 });
    script.state(800, 'accounts', 'waiting/account-service', waits(8), { cause: 'waiting', since: 450 });
    script.state(900, 'inventory', 'waiting/stock-service', waits(9), { cause: 'waiting', since: 0 });
    script.log(1000);
    const result = checkUnfinished(script.events);
    assert.equal(verdictName(result), 'left-open');
    assert.deepEqual(
      waitsOf(script.events).map(({ process, from, to }) => [process, from / 1e6, to / 1e6]),
      [
        ['stock-service', 0, 1000],
        ['account-service', 200, 800],
        ['account-service', 500, 1000],
      ],
    );
  });

  it('passes once the prepared transaction is committed', () => {
    const script = new ServicesScript();
    script.state(180, 'inventory', 'prepared/t-1', '{"gid":"t-1"}', { cause: 'prepared' });
    script.state(280, 'inventory', 'prepared/t-1', null, { cause: 'committed' });
    const result = checkUnfinished(script.events);
    assert.deepEqual([result.outcome, verdictName(result)], ['holds', 'nothing-left-open']);
  });

  it('reports a stream entry that was delivered but never acknowledged', () => {
    const script = new ServicesScript();
    script.state(100, 'broker', 'messages', stream('1-1', '1-2'), { cause: 'xgroup-createconsumer' });
    script.state(200, 'broker', 'messages', stream('1-2'), { cause: 'pending' });
    script.state(300, 'broker', 'messages', stream('1-2', '1-3'), { cause: 'pending' });
    script.log(600);
    const result = checkUnfinished(script.events);
    assert.equal(verdictName(result), 'left-open');
    script.state(700, 'broker', 'messages', stream(), { cause: 'pending' });
    assert.equal(checkUnfinished(script.events).outcome, 'holds');
  });

  it('reports a row that the lab defines as unfinished, including a reopened row', () => {
    const script = new ServicesScript();
    const op = script.operation([50, 60], 'orders', 'place', {});
    const target = { process: 'orders', service: 'orders', line: 9 };
    script.command([100, 102], op, target, [`INSERT INTO outbox VALUES ('m-1')`]);
    script.state(150, 'orders', 'outbox/m-1', { sent: false }, { cause: 'insert', by: 'orders', since: 101 });
    script.state(160, 'orders', 'outbox/m-1', { sent: false, tries: 1 });
    script.log(601);
    const result = checkUnfinished(script.events, openIn);
    assert.equal(verdictName(result), 'left-open');
    assert.equal(result.line?.line, 9);
    script.state(700, 'orders', 'outbox/m-1', { sent: true });
    assert.equal(checkUnfinished(script.events, openIn).outcome, 'holds');
    script.state(800, 'orders', 'outbox/m-1', { sent: false });
    script.log(900);
    assert.equal(verdictName(checkUnfinished(script.events, openIn)), 'left-open');
  });
});
