/** Golden files: the words of verdicts as somebody has last read them. `npm run golden` writes them anew; read its diff. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { CheckResult } from '../../src/checkers/core/check-result.ts';

/** Whether golden files are written, and not compared with. */
export const writing: boolean = process.env['DISTRIBUTED_LAB_GOLDEN'] === 'write';

/** What a golden file has; empty while there is none, or while it is written anew. */
export function golden(file: string): string {
  return !writing && existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** Writes a golden file, if that is what is done now. */
export function keepGolden(file: string, text: string): void {
  if (writing) writeFileSync(file, text);
}

/** Compares a text with what a golden file has of it. */
export function sameAsGolden(file: string, text: string, known: string): void {
  const where = relative(process.cwd(), file);
  if (!writing) assert.equal(text, known, `Not as in ${where}. If it is meant so: npm run golden, and read the diff.`);
}

/** What is said in a judgement, in both languages: a line each. */
export function wordsOf({ sentence, cause }: Pick<CheckResult, 'sentence' | 'cause'>): string {
  const said = [sentence.en, cause?.en, sentence['zh-cn'], cause?.['zh-cn']];
  return said.flatMap((words) => (words === undefined ? [] : `${words}\n`)).join('');
}
