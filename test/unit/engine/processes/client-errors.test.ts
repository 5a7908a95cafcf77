import assert from 'node:assert/strict';
import { clientError } from '../../../../src/engine/processes/client-errors.ts';

const nextOf = (error: string): string =>
  clientError({ kind: 'does-not-compile', process: 'A', error, stack: '' }).next?.en ?? '';

describe('the advice for code that cannot be loaded', () => {
  it('suggests installing a missing package', () => {
    assert.match(nextOf("Cannot find package '@scope/lock' imported from /a b/lock.ts"), /npm install @scope\/lock$/);
  });

  it('suggests checking the path of a missing file', () => {
    assert.match(nextOf("Cannot find module '/a b/helper' imported from /a b/lock.ts"), /\.\/helper\.ts/);
  });

  it('suggests fixing the error in all other cases', () => {
    assert.match(nextOf('lock.ts:3: Expression expected'), /^Fix the error/);
  });
});
