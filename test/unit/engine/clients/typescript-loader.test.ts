import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { mayNeedCompiling } from '../../../../src/engine/clients/typescript/loader.ts';

describe('non-erasable TypeScript syntax', () => {
  for (const source of [
    'export enum Word { Ok }',
    'const enum Word {\n  Ok,\n}',
    'namespace Words.Long {\n}',
    'module Words { export const ok = 1; }',
    "import fs = require('fs');",
    'enum 状态 /* comment */ { 成功 }',
    'class A { constructor(private 锁: Lock) {} }',
    'export = lock;',
    'class A { constructor(private redis: Redis) {} }',
    'class A {\n  constructor(\n    name: string, // its own\n    /* kept */ protected readonly ms = 10,\n  ) {}\n}',
    'class A { constructor(public readonly a?) {} }',
  ]) {
    it(`is detected in ${JSON.stringify(source)}`, () => assert.ok(mayNeedCompiling(source)));
  }

  it('is absent from built-in clients and patterns, because compiling would double their startup time', () => {
    const files = globSync([
      'src/patterns/*.ts',
      'src/labs/*/**/*.ts',
      'src/{engine/clients,servers/instrumentation}/**/*.ts',
    ]);
    assert.ok(files.length > 100);
    assert.deepEqual(
      files.filter((file) => mayNeedCompiling(readFileSync(file, 'utf8'))),
      [],
    );
  });

  it('is ruled out quickly in a file with pathological comments', () => {
    const comments = `(${'/'.repeat(50_000)}\n${'/* a */ '.repeat(10_000)}${'/* '.repeat(10_000)}`;
    assert.equal(mayNeedCompiling(comments), false);
  });
});
