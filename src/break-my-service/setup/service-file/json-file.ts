/** Reads a user's JSON file and validates it, reporting each error at its position. */
import { resolve } from 'node:path';
import * as v from 'valibot';
import { parseJson, schemaError } from '../../../common/history/json-errors.ts';
import { maxBytes, readUserFile } from '../../../common/platform/files/size-limits.ts';
import { decodeText } from '../../../common/platform/files/text-encoding.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { AppFileError, type JsonSource } from './app-file-error.ts';
import { patternDescriptions } from './syntax.ts';

type Issue = v.BaseIssue<unknown>;

/**
 * @param next the advice to give if the file cannot be read
 * @throws HumanError 'no-file', 'file-too-large' or 'not-unicode'
 */
export async function readJsonSource(root: string, file: string, next: Text): Promise<JsonSource> {
  try {
    return { file, json: decodeText(await readUserFile(resolve(root, file), maxBytes.lab), file) };
  } catch (error) {
    if (error instanceof HumanError) throw error;
    const { code } = error as NodeJS.ErrnoException;
    const cause =
      code === 'ENOENT'
        ? text(`${file} does not exist.`, `${file} 不存在。`)
        : text(`Cannot read ${file} (${code}).`, `无法读取 ${file}（${code}）。`);
    throw new HumanError('no-file', cause, next);
  }
}

/** Matches a string, a comment, or a comment that is never closed. */
const stringOrComment = /"(?:[^"\\\n]|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g;
const stringOrTrailingComma = /"(?:[^"\\\n]|\\.)*"?|,(?=\s*[\]}])/g;

/** Replaces comments and trailing commas with spaces, so that all positions stay the same. */
export function toPlainJson({ file, json }: JsonSource): JsonSource {
  const blank = (token: string): string => (token.startsWith('"') ? token : token.replace(/[^\r\n]/g, ' '));
  return { file, json: json.replace(stringOrComment, blank).replace(stringOrTrailingComma, blank) };
}

/** @throws AppFileError */
export function validate<Schema extends v.GenericSchema>(schema: Schema, source: JsonSource): v.InferOutput<Schema> {
  const { value, flaw } = parseJson(source.json, text('unexpected end of file', '文件到此中断'));
  if (flaw) throw new AppFileError(source, flaw.offset, flaw.expected);
  const parsed = v.safeParse(schema, value);
  if (parsed.success) return parsed.output;
  const issue = mostSpecific(parsed.issues);
  const { offset, expected } = schemaError(source.json, issue, text('the file', '文件'));
  throw new AppFileError(source, offset, describe(issue) ?? expected);
}

const isUnknownField = ({ expected }: Issue): boolean => expected === 'never';
const keyOf = ({ path }: Issue): unknown => path?.[0]?.key;

/** Prefers an unknown field to a missing one, because a misspelled name causes both. */
function mostSpecific(issues: readonly [Issue, ...Issue[]]): Issue {
  const issue = issues.find(isUnknownField) ?? issues[0];
  const inner = issue.issues?.filter(({ path }) => path) ?? [];
  // Each alternative of a union rejects the fields of the others, so those complaints say nothing.
  const isStepName = (one: Issue): boolean => ['send', 'sql', 'run', 'redis', 'build'].includes(String(keyOf(one)));
  const best =
    inner.find((one) => !isUnknownField(one) && one.received !== 'undefined') ??
    inner.find((one) => isUnknownField(one) && !isStepName(one)) ??
    inner[0];
  return best?.path && issue.path ? { ...best, path: [...issue.path, ...best.path] } : issue;
}

function describe({ type, requirement, path, received }: Issue): Text | undefined {
  const name = `"${path?.map(({ key }) => key).join('.')}"`;
  if (type === 'min_length' || type === 'non_empty') return text(`${name} must not be empty`, `${name} 不能为空`);
  const wanted = patternDescriptions.get(requirement);
  const got = received.slice(0, 80);
  return wanted && text(`${name} must be ${wanted.en}, but is ${got}`, `${name} 应为${wanted['zh-cn']}，实际是 ${got}`);
}
