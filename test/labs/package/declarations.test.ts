/**
 * Tests that code written against the type declarations of an earlier release still compiles. The declarations are
 * stored by test/compatibility/declarations.ts.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { root } from '../../../scripts/setup/project-paths.ts';
import { breakingChanges } from '../../compatibility/breaking-changes.ts';
import { declarationsOf } from '../../compatibility/declarations.ts';
import { deliberateBreaks } from '../../compatibility/deliberate-breaks.ts';

/** Declarations in which `OLD|>NEW` stands for the text of two versions. */
const breaking = {
  export: 'export declare function take|>acquire(): void;',
  type: 'export interface Patience|>Limits {}',
  optionalField: 'export declare function f(options?: { ttl?: number; tries|>attempts?: number }): void;',
  nestedField: 'export declare function f(all: Promise<Map<string, { next: { tries|>attempts?: 1 }[] }>>): void;',
  constructorField: 'export declare class C { #private; constructor(a: { heard|>responded: string }); }',
  method: 'export declare class C { #private; giveBack|>release(): void; }',
  callbackField: 'export declare function f(on: (event: { why|>reason?: string }) => void): void;',
  resultField: 'export declare function f(): Promise<{ why|>reason?: string } | undefined>;',
  unionField: "export type T = { kind: 'a'; why|>reason?: string } | { kind: 'b' };",
  genericField: 'export declare function f<T extends { why|>reason?: string }>(value: T): T;',
  recordField: 'export type T = Record<string, { why|>reason?: string }>;',
  recursiveField: 'export interface T { next?: T; why|>reason?: string }',
  literal: "export declare function f(mode: 'fair' | 'quick|>fast'): void;",
  resultLiteral: "export declare function f(): 'holds' | 'broke|>violated';",
  methodParameter: 'export interface T { wait(time: Time|>number): void } type Time = number | string;',
  requiredField: 'export declare function f(options: Loose|>Strict): void;',
  requiredParameter: 'export declare const f: One|>Two;',
  optionalResult: 'export declare function f(): Strict|>Loose;',
  implementedMember: 'export type Factory = () => Strict|>Larger;',
};
const compatible = {
  unexportedName: 'export declare function f(options: Strict|>Renamed): Strict|>Renamed;',
  parameterName: 'export declare function f(patience|>timeout: number): void;',
  optionalField: 'export declare function f(options: Strict|>Loose): void;',
  optionalParameter: 'export declare const f: One|>Optional;',
  resultField: 'export declare function f(): Strict|>Larger;',
  suppliedField: 'export type Factory = (tools: Strict|>Larger) => void;',
  constant: "export declare const sql = 'old|>new';",
};
const shared = `interface Strict { a: 1 } interface Renamed { a: 1 } interface Loose { a?: 1; b?: 1 }
  interface Larger { a: 1; b: 1 } type One = (a: 1) => void; type Two = (a: 1, b: 1) => void;
  type Optional = (a: 1, b?: 1) => void; export {};`;

describe('the type declarations', function () {
  this.timeout(120_000);

  for (const archive of globSync(join(root, 'test/compatibility/declarations/*.json.br')).sort()) {
    const release = basename(archive, '.json.br');
    it(`support code written for release ${release}, apart from the deliberate breaks`, () => {
      const released = JSON.parse(brotliDecompressSync(readFileSync(archive)).toString());
      assert.deepEqual(new Set(breakingChanges(released, declarationsOf(root))), new Set(deliberateBreaks[release]));
    });
  }

  it('are compared in a way that reports each kind of break, and no compatible change', () => {
    const modules = Object.entries({ breaking, compatible }).flatMap(([group, cases]) =>
      Object.entries(cases).map(([name, code]) => [`${group}/${name}`, code]),
    );
    const version = (side) => ({
      entries: Object.fromEntries(modules.map(([name]) => [name, `${name}.d.ts`])),
      files: Object.fromEntries(
        modules.map(([name, code]) => [`${name}.d.ts`, `${code.replace(/(\w+)\|>(\w+)/g, side)}\n${shared}`]),
      ),
    });
    const reported = new Set(breakingChanges(version('$1'), version('$2')).map((line) => line.split("'")[1]));
    assert.deepEqual(
      [...reported],
      Object.keys(breaking).map((name) => `breaking/${name}`),
    );
  });
});
