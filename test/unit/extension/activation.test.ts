import assert from 'node:assert/strict';
import { importsOf } from '../../support/import-graph.ts';

describe('activation', () => {
  it('loads no library, because building schemas is slow', () => {
    const chains = new Map([['src/extension/main.ts', 'main.ts']]);
    for (const [file, chain] of chains) {
      for (const { target, isPackage } of importsOf(file).filter(({ eager }) => eager)) {
        if (isPackage) assert.match(target, /^(vscode$|node:)/, `${chain} → ${target}`);
        else if (!chains.has(target)) chains.set(target, `${chain} → ${target}`);
      }
    }
  });
});
