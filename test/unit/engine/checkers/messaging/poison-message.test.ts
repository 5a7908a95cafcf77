import assert from 'node:assert/strict';
import { checkKeyOrder } from '../../../../../src/engine/checkers/messaging/per-key-order.ts';
import { checkPoisonMessage, type PoisonOptions } from '../../../../../src/engine/checkers/messaging/poison-message.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const options: PoisonOptions = {
  poison: 'o-1',
  behind: ['o-2'],
  others: ['o-3', 'o-4'],
  effect({ key, value }) {
    return key.startsWith('withdrawal/') && value !== null ? { id: JSON.parse(value).order } : undefined;
  },
  parked({ key, value }) {
    return key.startsWith('trouble/') && value !== null ? JSON.parse(value) : undefined;
  },
};

/**
 * Builds a history in which a consumer repeatedly fails to process a poison message. `times` is the number of attempts.
 * The consumer then processes the orders listed in `effects`.
 */
function tried(times: number, ...effects: readonly string[]): ServicesScript {
  const script = new ServicesScript();
  const run = script.operation([100], 'stock-service', 'run', {});
  const target = { process: 'stock-service', service: 'inventory', line: 33 };
  for (let i = 0; i < times; i += 1) {
    const at = 110 + 10 * i;
    script.command([at, at + 2], run, target, ['INSERT INTO withdrawal VALUES ($1)', 'o-1'], { type: 'fail' });
  }
  effects.forEach((order, i) => {
    const at = 310 + 10 * i;
    script.command([at, at + 2], run, { ...target, line: 44 }, ['INSERT INTO withdrawal VALUES ($1)', order]);
    script.state(at + 5, 'inventory', `withdrawal/${i}`, { order }, { by: 'stock-service', cause: 'insert' });
  });
  return script;
}

describe('checkKeyOrder', () => {
  it('requires messages with the same key to take effect in order, regardless of other keys', () => {
    assert.equal(checkKeyOrder(tried(0, 'o-4', 'o-1', 'o-2').events, options.effect, ['o-1', 'o-2', 'o-3']), undefined);
    const result = checkKeyOrder(tried(0, 'o-1', 'o-3', 'o-2').events, options.effect, ['o-1', 'o-2', 'o-3']);
    assert.ok(result);
    assert.deepEqual([verdictName(result), result.line?.line], ['message-overtaken', 44]);
  });
});

describe('checkPoisonMessage', () => {
  it('fails when the poison message blocks unrelated messages', () => {
    const result = checkPoisonMessage(tried(11, 'o-4').events, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'poison-blocks-others');
    assert.deepEqual([result.guilty, result.line?.line, result.operations], [11, 33, [0]]);
  });

  it('fails when a later message with the same key overtakes the poison message', () => {
    const script = tried(5, 'o-3', 'o-2', 'o-4');
    script.state(340, 'inventory', 'trouble/o-1', { id: 'o-1', tries: 5 }, { cause: 'insert' });
    const result = checkPoisonMessage(script.events, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'poison-overtaken');
    assert.equal(result.line?.line, 44);
  });

  it('fails when the poison message is dropped', () => {
    const result = checkPoisonMessage(tried(1, 'o-3', 'o-4').events, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'poison-dropped');
    assert.equal(result.line?.line, 33);
  });

  it('passes when the poison message is dead-lettered and later messages with its key wait', () => {
    const script = tried(5, 'o-3', 'o-4');
    script.state(340, 'inventory', 'trouble/o-1', { id: 'o-1', tries: 5 }, { cause: 'insert' });
    const result = checkPoisonMessage(script.events, options);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'poison-parked');
  });

  it('is inconclusive when no message failed', () => {
    assert.equal(checkPoisonMessage(tried(0, 'o-3', 'o-4').events, options).outcome, 'unknown');
  });
});
