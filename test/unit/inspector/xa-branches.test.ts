import assert from 'node:assert/strict';
import fc from 'fast-check';
import { BranchMatcher, preparedTransactionIds } from '../../../src/servers/mariadb/sampler-xa.ts';

describe('MariaDB XA branches', () => {
  it('finds exactly the prepared transactions in the InnoDB status', () => {
    const transactions = fc.array(fc.record({ id: fc.nat().map(String), prepared: fc.boolean(), sql: fc.string() }));
    const property = fc.property(transactions, (all) => {
      const status = all.map(
        ({ id, prepared, sql }) => `---TRANSACTION ${id}, ACTIVE ${prepared ? '(PREPARED) ' : ''}3 sec\n${sql}\n`,
      );
      assert.deepEqual(
        preparedTransactionIds(status.join('')),
        all.filter(({ prepared }) => prepared).map(({ id }) => id),
      );
    });
    fc.assert(property, { seed: 1 });
  });

  it('keeps all candidates until only one match is possible', () => {
    const matcher = new BranchMatcher();
    matcher.update(['a', 'b'], ['1', '2']);
    assert.deepEqual([matcher.candidates('1'), matcher.candidates('9')], [['a', 'b'], []]);
    matcher.update(['b'], ['1']);
    matcher.update(['b', 'c'], ['1', '3']);
    assert.deepEqual([matcher.candidates('1'), matcher.candidates('3')], [['b'], ['c']]);
  });
});
