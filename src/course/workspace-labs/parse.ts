/** Parses `lab.json`, validates it against the schema, and checks its consistency. */
import * as v from 'valibot';
import { type JsonError, parseJson, schemaError } from '../../common/history/json-errors.ts';
import { offsetOf, positionOf } from '../../common/history/json-position.ts';
import { text } from '../../common/text/text.ts';
import { inconsistency } from './consistency.ts';
import { LabFileError } from './lab-file-error.ts';
import { type LabFile, labFile, stepKeywords } from './schema.ts';

/**
 * @param file the file name to use in error messages
 * @throws LabFileError with the line and column, if the content is invalid
 */
export function parseLab(json: string, file: string): LabFile {
  const reject = (flaw: JsonError): never => {
    throw new LabFileError(file, flaw.expected, positionOf(json, flaw.offset));
  };
  const { value, flaw } = parseJson(json, text('unexpected end of file', '文件到此中断'));
  if (flaw) reject(flaw);
  const parsed = v.safeParse(labFile, value);
  if (!parsed.success) return reject(flawOf(json, parsed.issues[0]));
  const wrong = inconsistency(parsed.output);
  if (wrong) reject({ offset: offsetOf(json, wrong.path), expected: wrong.why });
  return parsed.output;
}

function flawOf(json: string, issue: v.BaseIssue<unknown>): JsonError {
  const flaw = schemaError(json, issue, text('the file', '文件'));
  if (issue.type !== 'custom') return flaw;
  // Valibot describes the expected input for every error except an unrecognized step, so build that description here.
  const keywords = stepKeywords.map((word) => `"${word}"`);
  const expected = text(
    `a step must have one of the fields ${keywords.join(', ')}`,
    `步骤必须带有 ${keywords.join('、')} 之一`,
  );
  return { ...flaw, expected };
}
