/** Golden files store the expected verdict text. Regenerate them with `npm run golden` and review the diff. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { CheckResult } from '../../src/engine/checkers/core/check-result.ts';

/** Whether golden files are being regenerated instead of checked. */
export const writing: boolean = process.env['DISTRIBUTED_LAB_GOLDEN'] === 'write';

/** Returns a golden file's content, or '' if the file is missing or is being regenerated. */
export function golden(file: string): string {
  return !writing && existsSync(file) ? readFileSync(file, 'utf8') : '';
}

/** Writes a golden file if golden files are being regenerated. */
export function keepGolden(file: string, text: string): void {
  if (writing) writeFileSync(file, text);
}

/** Asserts that `text` equals the expected text from a golden file. */
export function sameAsGolden(file: string, text: string, known: string): void {
  const where = relative(process.cwd(), file);
  if (!writing)
    assert.equal(
      text,
      known,
      `The text differs from ${where}. If this is intended, run npm run golden and review the diff.`,
    );
}

/** Returns a check result's sentence and cause in both languages, one per line. */
export function wordsOf({ sentence, cause }: Pick<CheckResult, 'sentence' | 'cause'>): string {
  const lines = [sentence.en, cause?.en, sentence['zh-cn'], cause?.['zh-cn']];
  return lines.flatMap((line) => (line === undefined ? [] : `${line}\n`)).join('');
}
