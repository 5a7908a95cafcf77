/** Reads the text of a lab's file: as JSON, against its schema, and then whether what it says fits together. */
import * as v from 'valibot';
import { type JsonError, parseJson, schemaError } from '../history/json-errors.ts';
import { offsetOf } from '../history/json-position.ts';
import { text } from '../protocol/text.ts';
import { inconsistency } from './consistency.ts';
import { LabFileError } from './lab-file-error.ts';
import { type LabFile, labFile, stepKeywords } from './schema.ts';

/**
 * @param file its name, for errors
 * @throws LabFileError with line and column
 */
export function parseLab(json: string, file: string): LabFile {
  const refuse = (flaw: JsonError): never => {
    throw new LabFileError(file, flaw.expected, placeOf(json, flaw.offset));
  };
  const { value, flaw } = parseJson(json, text('the file ends here', '文件到此中断'));
  if (flaw) refuse(flaw);
  const parsed = v.safeParse(labFile, value);
  if (!parsed.success) return refuse(flawOf(json, parsed.issues[0]));
  const wrong = inconsistency(parsed.output);
  if (wrong) refuse({ offset: offsetOf(json, wrong.path), expected: wrong.why });
  return parsed.output;
}

function flawOf(json: string, issue: v.BaseIssue<unknown>): JsonError {
  const flaw = schemaError(json, issue, text('the file', '文件'));
  if (issue.type !== 'custom') return flaw;
  // The only shape that valibot has no words for.
  const words = stepKeywords.map((word) => `"${word}"`);
  const expected = text(`a step has one of ${words.join(', ')}`, `步骤必须带有 ${words.join('、')} 之一`);
  return { ...flaw, expected };
}

function placeOf(json: string, offset: number): { line: number; column: number } {
  const before = json.slice(0, offset).split(/\r\n|\r|\n/);
  return { line: before.length, column: (before.at(-1) ?? '').length + 1 };
}
