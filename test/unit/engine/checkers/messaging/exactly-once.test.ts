import assert from 'node:assert/strict';
import { text } from '../../../../../src/common/text/text.ts';
import { allOf } from '../../../../../src/engine/checkers/core/combine-checks.ts';
import { checkExactlyOnce } from '../../../../../src/engine/checkers/messaging/exactly-once.ts';
import type { EffectReader } from '../../../../../src/engine/checkers/messaging/message-effects.ts';
import { acknowledged, committed } from '../../../../../src/engine/checkers/messaging/message-effects.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

/** Each effect is a separate row that contains its message ID. */
const effect: EffectReader = ({ key, value }) => {
  if (!key.startsWith('shipments/') || value === null) return undefined;
  const { message } = JSON.parse(value);
  return { id: message };
};
const wanted = committed(({ key }) => (key.startsWith('outbox/') ? key.slice('outbox/'.length) : undefined));

/** Records that `orders` commits a message to its outbox. */
function commitMessage(script: ServicesScript, at: number, id: string): number {
  const op = script.operation([at - 5, at + 5], 'orders', 'place', { id });
  script.command([at - 2, at], op, { process: 'orders', service: 'orders', line: at }, [
    `INSERT INTO outbox VALUES ($1)`,
    id,
  ]);
  script.state(at, 'orders', `outbox/${id}`, { sent: false }, { cause: 'insert', by: 'orders' });
  return op;
}

/** Records that `inventory` consumes a message. */
function consume(script: ServicesScript, at: number, message: string): void {
  const op = script.operation([at - 5, at + 5], 'inventory', 'consume', {});
  script.command([at - 2, at], op, { process: 'inventory', service: 'inventory', line: at }, [
    `INSERT INTO shipments VALUES ($1)`,
    message,
  ]);
  script.state(at, 'inventory', `shipments/${at}`, { message }, { cause: 'insert', by: 'inventory' });
}

describe('checkExactlyOnce', () => {
  const check = (script: ServicesScript) => checkExactlyOnce(script.events, { effect, wanted });

  it('passes when each committed message takes effect once', () => {
    const script = new ServicesScript();
    commitMessage(script, 100, 'm-1');
    consume(script, 200, 'm-1');
    assert.deepEqual([check(script).outcome, verdictName(check(script))], ['holds', 'exactly-once']);
    commitMessage(script, 300, 'm-2');
    consume(script, 400, 'm-2');
  });

  it('fails when a message takes effect twice', () => {
    const script = new ServicesScript();
    commitMessage(script, 100, 'm-1');
    consume(script, 200, 'm-1');
    consume(script, 1500, 'm-1');
    const result = check(script);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'duplicate-effect');
    assert.deepEqual([result.operations, result.line?.line], [[2, 4], 1500]);
  });

  it('identifies an effect by its operation when the row has no message ID', () => {
    const script = new ServicesScript();
    commitMessage(script, 100, 'm-1');
    script.state(110, 'inventory', 'stock/book', { quantity: 10 });
    for (const [at, quantity] of [
      [200, 9],
      [300, 8],
    ] as const) {
      const op = script.operation([at - 5, at + 5], 'stock-service', 'consume', { id: 'm-1' });
      const target = { process: 'stock-service', service: 'inventory', line: at };
      script.command([at - 2, at], op, target, ['UPDATE stock SET quantity = quantity - 1']);
      script.state(at, 'inventory', 'stock/book', { quantity }, { by: 'stock-service' });
    }
    const result = checkExactlyOnce(script.events, {
      effect(_, __, madeIn) {
        const { operation, value } = madeIn()?.invoke ?? {};
        return operation === 'consume' ? { id: (value as { id: string }).id } : undefined;
      },
      wanted,
    });
    assert.equal(verdictName(result), 'duplicate-effect');
    assert.equal(result.line?.line, 300);
  });

  it('fails when a committed message never takes effect', () => {
    const script = new ServicesScript();
    const op = commitMessage(script, 100, 'm-1');
    script.log(900);
    const result = check(script);
    assert.equal(verdictName(result), 'missing-effect');
    assert.deepEqual([result.operations, result.line?.line], [[op], 100]);
  });

  it('fails when a message that was never committed takes effect', () => {
    const script = new ServicesScript();
    commitMessage(script, 100, 'm-1');
    consume(script, 200, 'm-1');
    consume(script, 300, 'm-9');
    const result = check(script);
    assert.equal(verdictName(result), 'unconfirmed-effect');
    assert.equal(result.line?.line, 300);
  });

  it('allows either outcome for a request that received no response', () => {
    const payments = acknowledged(({ operation, value }) =>
      operation === 'pay' ? (value as { id: string }).id : undefined,
    );
    const script = new ServicesScript();
    script.operation([100], 'orders', 'pay', { id: 'm-1' });
    const result = (): string => checkExactlyOnce(script.events, { effect, wanted: payments }).outcome;
    assert.equal(result(), 'holds');
    consume(script, 200, 'm-1');
    assert.equal(result(), 'holds');
    script.operation([300, 310], 'orders', 'pay', { id: 'm-2' }, { type: 'fail' });
    assert.equal(result(), 'holds');
    consume(script, 400, 'm-2');
    assert.equal(result(), 'violated');
    const retried = new ServicesScript();
    retried.operation([100], 'orders', 'pay', { id: 'm-1' });
    retried.operation([200, 210], 'orders', 'pay', { id: 'm-1' });
    const checked = checkExactlyOnce(retried.events, { effect, wanted: payments });
    assert.equal(verdictName(checked), 'missing-effect');
  });
});

describe('allOf', () => {
  const script = new ServicesScript();
  commitMessage(script, 100, 'm-1');
  consume(script, 200, 'm-1');
  const once = checkExactlyOnce(script.events, { effect, wanted });
  const order = { ...once, name: 'in-order', sentence: text('All came in order.', '顺序都对。') };

  it('joins the sentences of passing results and keeps the first result’s name', () => {
    const result = allOf(once, order);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), once.name);
  });

  it('returns the first violation, or else the first inconclusive result', () => {
    const [unknown, violated] = [
      { ...once, outcome: 'unknown' as const },
      { ...order, outcome: 'violated' as const },
    ];
    assert.equal(allOf(once, unknown, violated), violated);
    assert.equal(allOf(order, unknown), unknown);
  });
});
