import assert from 'node:assert/strict';
import { effectOf } from '../../../../src/common/run-model/command-classification.ts';
import { InterleavingCoverage } from '../../../../src/engine/search/interleaving-coverage.ts';
import {
  allInterleavings,
  type Interleaving,
  isCovered,
  lateSwitches,
  type Turn,
} from '../../../../src/engine/search/interleavings.ts';
import { pick, randomFrom } from '../../../../src/engine/search/random.ts';

type Command = Omit<Turn, 'contender'>;

const commands: Command[] = ['redis.get', 'redis.getset'].flatMap((operation) =>
  ['one', 'other'].map((service) => ({ operation, service, words: '' })),
);

/** Simulates two programs against single-key servers, and returns their steps and all responses. */
function simulate(programs: readonly Command[][], order: Interleaving): { steps: Turn[]; seen: string } {
  const left = programs.map((program) => [...program]);
  const values = new Map<string, string>();
  const replies: [unknown[], unknown[]] = [[], []];
  const steps = order.map((contender) => {
    const command = left[contender]?.shift() as Command;
    const count = replies[contender].push(values.get(command.service));
    if (command.operation === 'redis.getset') values.set(command.service, `${contender}.${count}`);
    return { ...command, contender };
  });
  return { steps, seen: JSON.stringify(replies) };
}

describe('interleavings', () => {
  it('are enumerated exhaustively, and halved when the clients are symmetric', () => {
    assert.equal(new Set(allInterleavings({ commands: 4 }).map(String)).size, 70);
    assert.deepEqual(
      allInterleavings({ commands: 2, symmetric: true }).map((order) => order.join('')),
      ['0011', '0110', '0101'],
    );
  });

  it('extend beyond the bound if the first contender starts in the middle of an operation', () => {
    assert.deepEqual(lateSwitches({ commands: 1 }), []);
    assert.deepEqual(lateSwitches({ commands: 1, start: { side: 'after' } }), [
      [1, 0, 1, 1],
      [1, 1, 0, 1, 1],
    ]);
  });

  it('are skipped exactly when they are indistinguishable from one that has already run', () => {
    const random = randomFrom(14);
    const orders = allInterleavings({ commands: 3 });
    for (let i = 0; i < 200; i++) {
      const programs = [0, 1].map(() => [0, 1, 2].map(() => pick(random, commands)));
      const { steps, seen } = simulate(programs, pick(random, orders));
      for (const order of orders)
        assert.equal(
          isCovered(order, steps),
          simulate(programs, order).seen === seen,
          JSON.stringify({ steps, order }),
        );
    }
  });

  it('are not skipped because of a run in which one contender sent nothing', () => {
    const untriedAfterReadsBy = (...processes) => {
      const coverage = new InterleavingCoverage({ contenders: [{ process: 'A' }, { process: 'B' }], commands: 2 });
      const events = processes.map((process, op) => ({ type: 'invoke', time: 0, op, process, ...commands[0] }));
      coverage.record(coverage.schedules(1).next().value, { verdict: { outcome: 'holds' }, events });
      return coverage.result.orders.untried;
    };
    assert.deepEqual([untriedAfterReadsBy('A', 'B'), untriedAfterReadsBy('A')], [0, 5]);
  });

  it('treat a SELECT that may take a lock as a write', () => {
    const statements = [
      'BEGIN',
      'SELECT a FROM t',
      'SELECT a FROM t FOR UPDATE',
      'SELECT pg_advisory_lock(1)',
      'BEGIN; DELETE FROM t',
    ];
    assert.deepEqual(
      statements.map((sql) => effectOf('postgres.query', sql)),
      ['none', 'reads', 'writes', 'writes', 'writes'],
    );
  });
});
