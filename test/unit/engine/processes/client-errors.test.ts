import assert from 'node:assert/strict';
import { clientError } from '../../../../src/engine/processes/client-errors.ts';

const nextOf = (error: string): string =>
  clientError({ kind: 'does-not-compile', process: 'A', error, stack: '' }).next?.en ?? '';

describe('the next step for code that cannot be loaded', () => {
  it('is to install the package that it misses', () => {
    assert.match(nextOf("Cannot find package '@scope/lock' imported from /a b/lock.ts"), /npm install @scope\/lock$/);
  });

  it('is to look at the path of a file that it misses', () => {
    assert.match(nextOf("Cannot find module '/a b/helper' imported from /a b/lock.ts"), /\.\/helper\.ts/);
  });

  it('is to mend the line of any other', () => {
    assert.match(nextOf('lock.ts:3: Expression expected'), /^Mend/);
  });
});
