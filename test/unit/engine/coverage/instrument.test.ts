import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import fc from 'fast-check';
import { root } from '../../../../scripts/setup/project-paths.ts';
import { probeFunction } from '../../../../src/common/protocol/coverage-probes.ts';
import { compile } from '../../../../src/engine/clients/typescript/compile-hooks.ts';
import { instrument } from '../../../../src/engine/coverage/instrument.ts';
import { findFiles } from '../../../support/import-graph.ts';

/** Runs a script and returns each value that it logged, with the line of the call. */
function trace(code: string): string[] {
  const calls: string[] = [];
  const log = (value: unknown): unknown => {
    calls.push(`${value} at ${/script:(\d+)/.exec(new Error().stack ?? '')?.[1]}`);
    return value;
  };
  runInNewContext(code, { log, [probeFunction]: () => {} }, 'script');
  return calls;
}

function template(...parts: readonly (string | fc.Arbitrary<string>)[]): fc.Arbitrary<string> {
  return fc
    .tuple(...parts.map((part) => (typeof part === 'string' ? fc.constant(part) : part)))
    .map((all) => all.join(''));
}

describe('coverage probes', () => {
  it('preserve the behavior and line numbers of generated programs', () => {
    const { statement } = fc.letrec<{ statement: string; expression: string }>((tie) => {
      const [s, e] = [tie('statement'), tie('expression')];
      return {
        expression: fc.oneof(
          { maxDepth: 3 },
          fc.constantFrom('log(0)', 'log(1)', 'log("锁🔒")'),
          template(e, '?', e, ':\n', e),
          template(e, fc.constantFrom('&&', '||'), e),
          template('log((()=>({a:', e, '}).a)())'),
        ),
        statement: fc.oneof(
          { maxDepth: 4 },
          template(e, fc.constantFrom(';', '\n', '// 注释\n')),
          template('if(', e, ')', s),
          template('if(', e, ')', s, 'else ', s),
          template('{', s, s, '}'),
          template('{if(', e, ');else{}}'),
          template('for(const i of [1,2])', s),
          template('do ', s, 'while(0)'),
          template('try{', s, 'throw 1}catch{}finally{', s, '}'),
          template('switch(', e, '){case 0:case 1:', s, 'default:}'),
          template('a:for(const i of [1,2]){if(', e, ')continue a;log(i)}'),
        ),
      };
    });
    fc.assert(
      fc.property(statement, (source) => assert.deepEqual(trace(instrument(source, false).code), trace(source))),
      { seed: 1, numRuns: 200 },
    );
  });

  it('preserve directives, function names and TypeScript constructs', () => {
    const source = `
      enum Kind { A = 1, B = A << 1, C }
      namespace Types { export type T = 1 }
      const Types = 4;
      namespace Values { export const v = Kind.C > 2 ? (5 as number) : (n: number): number => n }
      abstract class Base { abstract x: number; static { log('static') } }
      class Lock extends Base { constructor(readonly x: number) { super(); log(this.x) } }
      function strict(a: string): unknown
      function strict(this: unknown) { 'use strict'
        return this }
      const named = <T,>(value: T) => value! satisfies T;
      new Lock(named(Values.v + Types)); log(strict('')); log(named.name);`;
    const logged = trace(compile(instrument(source, true).code, 'file:///a.ts')).map((call) => call.split(' ')[0]);
    assert.deepEqual(logged, ['static', '9', 'undefined', 'named']);
  });

  it('leave every solution and pattern valid for type stripping, with the same number of lines', () => {
    const files = findFiles('src/{labs/*/solution,patterns/*}.ts');
    assert.ok(files.length > 20);
    for (const file of files) {
      const source = readFileSync(join(root, file), 'utf8');
      assert.equal(
        stripTypeScriptTypes(instrument(source, true).code).split('\n').length,
        source.split('\n').length,
        file,
      );
    }
  });
});
