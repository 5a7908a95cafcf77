import assert from 'node:assert/strict';
import {
  allInterleavings,
  type Interleaving,
  isCovered,
  type Step,
} from '../../../../src/engine/search/interleavings.ts';
import { pick, randomFrom } from '../../../../src/engine/search/random.ts';
import { effectOf } from '../../../../src/protocol/command-classification.ts';

type Command = Omit<Step, 'contender'>;

const commands: Command[] = ['redis.get', 'redis.getset'].flatMap((operation) =>
  ['one', 'other'].map((service) => ({ operation, service, words: '' })),
);

/** Plays two programs on servers of one key: their steps, and all that they were answered. */
function played(programs: readonly Command[][], order: Interleaving): { steps: Step[]; seen: string } {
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

describe('the orders of a race', () => {
  it('are all that there are, and half of them where both do the same', () => {
    assert.equal(new Set(allInterleavings({ commands: 4 }).map(String)).size, 70);
    assert.deepEqual(
      allInterleavings({ commands: 2, symmetric: true }).map((order) => order.join('')),
      ['0011', '0110', '0101'],
    );
  });

  it('are left out just where nobody could tell them from one that was played', () => {
    const random = randomFrom(14);
    const orders = allInterleavings({ commands: 3 });
    for (let i = 0; i < 200; i++) {
      const programs = [0, 1].map(() => [0, 1, 2].map(() => pick(random, commands)));
      const { steps, seen } = played(programs, pick(random, orders));
      for (const order of orders)
        assert.equal(isCovered(order, steps), played(programs, order).seen === seen, JSON.stringify({ steps, order }));
    }
  });

  it('take a SELECT that may lock for a write', () => {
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
