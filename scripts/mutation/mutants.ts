/** Generates mutants: copies of a TypeScript file that each contain one small change. */
import { hash } from 'node:crypto';
import { parse } from '@babel/parser';
import type { File } from '@babel/types';
import { structuredPatch } from 'diff';
import type { Operator } from './edit.ts';
import { editsOf } from './operators.ts';

export interface Mutant {
  /** Consists of the line, the operator and a digest of the source. */
  readonly id: string;
  readonly operator: Operator;
  readonly line: number;
  readonly source: string;
  /** The changed lines, each prefixed with `-` or `+`. */
  readonly diff: readonly string[];
}

/** Returns the distinct mutants that parse, in source order. */
export function mutantsOf(original: string): Mutant[] {
  const seen = new Set([original]);
  return editsOf(parseModule(original), original)
    .sort((a, b) => a.start - b.start)
    .flatMap(({ operator, start, end, replacement }): Mutant[] => {
      const before = original.slice(0, start);
      const source = before + replacement + original.slice(end);
      if (seen.has(source) || !parses(source)) return [];
      seen.add(source);
      const line = before.split('\n').length;
      const { hunks } = structuredPatch('', '', original, source, '', '', { context: 0 });
      const diff = hunks.flatMap(({ lines }) => lines).filter((changed) => /^[-+]\s*\S/.test(changed));
      return [{ id: `line-${line}-${operator}-${hash('sha256', source).slice(0, 6)}`, operator, line, source, diff }];
    });
}

function parseModule(source: string): File {
  return parse(source, { sourceType: 'module', plugins: ['typescript'], createParenthesizedExpressions: true });
}

function parses(source: string): boolean {
  try {
    parseModule(source);
    return true;
  } catch {
    return false;
  }
}
