import assert from 'node:assert/strict';
import type { Execution } from '../../../src/break-my-service/run/execution.ts';
import type { CaseRun } from '../../../src/break-my-service/run/run-case.ts';
import { repeatedSteps } from '../../../src/break-my-service/search/loops.ts';
import { differences } from '../../../src/break-my-service/search/serial-differences.ts';
import { ServiceTrace } from '../../support/app/service-trace.ts';

const ids = (count: number): number[] => Array.from({ length: count }, (_, i) => 101 + i);
const read = (id: number): string => `SELECT price FROM item WHERE id = ${id}`;
const write = (id: number): string => `UPDATE item SET stock = stock - 1 WHERE id = ${id}`;

interface Options {
  readonly other?: readonly string[];
  readonly query?: string;
  readonly polls?: readonly string[];
  /** Changes a step of the first request, given its position. */
  readonly change?: (step: Execution, position: number) => void;
}

/** Returns the positions of the first request's commands that get faults, counted from 1. */
function sampled(commands: readonly string[], { other = [], query, polls, change }: Options = {}): number[] {
  const service = new ServiceTrace();
  const [steps = []] = [commands, other].map((own) => {
    const send = service.request()('postgres');
    return own.map((command) => send(command));
  });
  for (const [i, step] of steps.entries()) change?.(step, i + 1);
  const deployment = { scenario: () => ({ noRows: { one: { query } } }) };
  const stage = { trace: service.trace, behavior: { polls: new Set(polls) }, deployment };
  const repeated = repeatedSteps({ planned: {}, stage } as unknown as CaseRun);
  return steps.flatMap((step, i) => (repeated.has(step) ? [] : i + 1));
}

describe('the iterations of a loop that get faults', () => {
  it('are the first, the second and the last', () => {
    assert.deepEqual(sampled(ids(300).map(read), { other: ids(300).map(read) }), [1, 2, 300]);
    assert.deepEqual(
      sampled(ids(50).flatMap((id) => [read(id), write(id), 'COMMIT'])),
      [1, 2, 3, 4, 5, 6, 148, 149, 150],
    );
  });

  it('do not grow with nested loops', () => {
    const nested = (count: number): string[] =>
      ids(count).flatMap((id) => [write(id), ...ids(5).map((inner) => read(id * 1000 + inner))]);
    assert.equal(sampled(nested(100)).length, sampled(nested(10)).length);
  });

  it('are counted again after another kind of step', () => {
    const commands = ids(20).map(read).toSpliced(10, 0, 'COMMIT');
    assert.deepEqual(sampled(commands), [1, 2, 10, 11, 12, 13, 21]);
  });

  it('are counted separately for each call stack', () => {
    const calledFrom = (lineOf: (position: number) => number): Options => ({
      change({ command }, position) {
        const stack = [1, 2, lineOf(position)].map((line) => ({ file: 'shop.js', line }));
        Object.assign(command, { origin: { stack } });
      },
    });
    const commands = ids(10).map(read);
    assert.equal(sampled(commands, calledFrom(Number)).length, 10);
    assert.deepEqual(
      sampled(
        commands,
        calledFrom((position) => (position > 5 ? 8 : 9)),
      ),
      [1, 2, 5, 6, 7, 10],
    );
  });

  it('include one with another outcome', () => {
    for (const reply of [{ value: { rowCount: 0 } }, { error: { code: '23505', message: 'duplicate key' } }]) {
      const change = (step: Execution, position: number): unknown => position === 10 && Object.assign(step, { reply });
      assert.deepEqual(sampled(ids(20).map(write), { change }), [1, 2, 9, 10, 11, 12, 20]);
    }
  });

  it('include one whose row another request or an invariant names', () => {
    const commands = ids(20).map(read);
    assert.deepEqual(sampled(commands, { other: [write(110)] }), [1, 2, 10, 20]);
    assert.deepEqual(sampled(commands, { other: [`DELETE FROM item WHERE id = ANY('{7,110}')`] }), [1, 2, 10, 20]);
    assert.deepEqual(sampled(commands, { query: write(110) }), [1, 2, 10, 20]);
  });

  it('include one whose row an identical request treats differently', () => {
    const buy = (id: number): string[] => (id === 110 ? [read(id)] : [read(id), write(id)]);
    const commands = ids(20).flatMap((id) => [read(id), write(id), 'COMMIT']);
    const positions = sampled(commands, { other: ids(20).flatMap(buy) });
    assert.deepEqual(
      positions.filter((one) => one >= 28 && one <= 30),
      [28, 29, 30],
    );
    assert.ok(positions.length < 20, `${positions}`);
  });

  it("are counted by shape in a library's background work", () => {
    const change = (step: Execution): unknown => Object.assign(step, { attempt: undefined });
    const commands = ids(5).flatMap((id) => [read(id), `SELECT 1 FROM t${'abcde'[id - 101]}`]);
    assert.deepEqual(sampled(commands, { change }), [1, 2, 3, 4, 6, 8, 9, 10]);
  });

  it('are only the first two of a poll, which has no last one', () => {
    const change = (step: Execution): unknown => Object.assign(step, { attempt: undefined });
    assert.deepEqual(sampled(ids(9).map(read), { change }), [1, 2, 9]);
    assert.deepEqual(sampled(ids(9).map(read), { change, polls: ['SELECT price FROM item WHERE id = ?'] }), [1, 2]);
  });
});

describe('a loop that is too fast for the hooks to record every call stack', () => {
  const origin = { line: { file: 'shop.js', line: 7 } };

  it('is still one loop', () => {
    const change = ({ command }: Execution, at: number): unknown => at % 7 < 4 && Object.assign(command, { origin });
    assert.deepEqual(sampled(ids(50).map(write), { change }), [1, 2, 50]);
  });

  it('differs from another run only if it has fewer iterations', () => {
    const run = (count: number, recorded: number): CaseRun => {
      const service = new ServiceTrace();
      const send = service.request()('postgres');
      const steps = ids(count).map((id) => send(write(id)));
      for (const { command } of steps.slice(0, recorded)) Object.assign(command, { origin });
      const deployment = { scenario: () => ({ noRows: {}, responses: {}, calls: {} }) };
      return { planned: { order: [1] }, stage: { trace: service.trace, deployment } } as unknown as CaseRun;
    };
    assert.equal(differences(run(20, 20), run(20, 12), new Set()).size, 0);
    assert.equal(differences(run(20, 12), run(12, 12), new Set()).size, 1);
  });
});
