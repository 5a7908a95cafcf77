import assert from 'node:assert/strict';
import { allOf } from '../../../../src/checkers/core/combine-checks.ts';
import { checkExactlyOnce } from '../../../../src/checkers/messaging/exactly-once.ts';
import type { EffectReader } from '../../../../src/checkers/messaging/message-effects.ts';
import { acknowledged, committed } from '../../../../src/checkers/messaging/message-effects.ts';
import { text } from '../../../../src/protocol/text.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

/** Each effect is a row of its own: of which message. */
const effect: EffectReader = ({ key, value }) => {
  if (!key.startsWith('shipments/') || value === null) return undefined;
  const { message } = JSON.parse(value);
  return { id: message };
};
const wanted = committed(({ key }) => (key.startsWith('outbox/') ? key.slice('outbox/'.length) : undefined));

/** `orders` promises a message. */
function promise(script: ServicesScript, at: number, id: string): number {
  const op = script.operation([at - 5, at + 5], 'orders', 'place', { id });
  script.command([at - 2, at], op, { process: 'orders', service: 'orders', line: at }, [
    `INSERT INTO outbox VALUES ($1)`,
    id,
  ]);
  script.state(at, 'orders', `outbox/${id}`, { sent: false }, { cause: 'insert', by: 'orders' });
  return op;
}

/** `inventory` takes a message. */
function take(script: ServicesScript, at: number, message: string): void {
  const op = script.operation([at - 5, at + 5], 'inventory', 'consume', {});
  script.command([at - 2, at], op, { process: 'inventory', service: 'inventory', line: at }, [
    `INSERT INTO shipments VALUES ($1)`,
    message,
  ]);
  script.state(at, 'inventory', `shipments/${at}`, { message }, { cause: 'insert', by: 'inventory' });
}

describe('an effect', () => {
  const check = (script: ServicesScript) => checkExactlyOnce(script.events, { effect, wanted });

  it('is had once by each message that was committed', () => {
    const script = new ServicesScript();
    promise(script, 100, 'm-1');
    take(script, 200, 'm-1');
    assert.deepEqual([check(script).outcome, verdictName(check(script))], ['holds', 'exactly-once']);
    promise(script, 300, 'm-2');
    take(script, 400, 'm-2');
  });

  it('is not had twice', () => {
    const script = new ServicesScript();
    promise(script, 100, 'm-1');
    take(script, 200, 'm-1');
    take(script, 1500, 'm-1');
    const result = check(script);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'duplicate-effect');
    assert.deepEqual([result.operations, result.line?.line], [[2, 4], 1500]);
  });

  it('is told by the operation that had it, where no row says of which message', () => {
    const script = new ServicesScript();
    promise(script, 100, 'm-1');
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

  it('is not left out', () => {
    const script = new ServicesScript();
    const op = promise(script, 100, 'm-1');
    script.log(900);
    const result = check(script);
    assert.equal(verdictName(result), 'missing-effect');
    assert.deepEqual([result.operations, result.line?.line], [[op], 100]);
  });

  it('is not had by a message that never was', () => {
    const script = new ServicesScript();
    promise(script, 100, 'm-1');
    take(script, 200, 'm-1');
    take(script, 300, 'm-9');
    const result = check(script);
    assert.equal(verdictName(result), 'unconfirmed-effect');
    assert.equal(result.line?.line, 300);
  });

  it('may be had or not by a request whose answer never came', () => {
    const asked = acknowledged(({ operation, value }) =>
      operation === 'pay' ? (value as { id: string }).id : undefined,
    );
    const script = new ServicesScript();
    script.operation([100], 'orders', 'pay', { id: 'm-1' });
    const result = (): string => checkExactlyOnce(script.events, { effect, wanted: asked }).outcome;
    assert.equal(result(), 'holds');
    take(script, 200, 'm-1');
    assert.equal(result(), 'holds');
    script.operation([300, 310], 'orders', 'pay', { id: 'm-2' }, { type: 'fail' });
    assert.equal(result(), 'holds');
    take(script, 400, 'm-2');
    assert.equal(result(), 'violated');
    const retried = new ServicesScript();
    retried.operation([100], 'orders', 'pay', { id: 'm-1' });
    retried.operation([200, 210], 'orders', 'pay', { id: 'm-1' });
    const checked = checkExactlyOnce(retried.events, { effect, wanted: asked });
    assert.equal(verdictName(checked), 'missing-effect');
  });
});

describe('several judgements', () => {
  const script = new ServicesScript();
  promise(script, 100, 'm-1');
  take(script, 200, 'm-1');
  const once = checkExactlyOnce(script.events, { effect, wanted });
  const order = { ...once, name: 'in-order', sentence: text('All came in order.', '顺序都对。') };

  it('hold together, in a sentence each and under the first one’s name', () => {
    const result = allOf(once, order);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), once.name);
  });

  it('are the first violation, else the first that is unknown', () => {
    const [unknown, violated] = [
      { ...once, outcome: 'unknown' as const },
      { ...order, outcome: 'violated' as const },
    ];
    assert.equal(allOf(once, unknown, violated), violated);
    assert.equal(allOf(order, unknown), unknown);
  });
});
