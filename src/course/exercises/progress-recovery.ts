/** Reads a progress file that was damaged, edited or merged, and keeps every entry that is still valid. */
import JSON5 from 'json5';
import { jsonrepair } from 'jsonrepair';
import * as v from 'valibot';
import { type Text, text } from '../../common/text/text.ts';

export interface ProgressFormat<T> {
  /** Must accept an empty object. */
  readonly schema: v.GenericSchema<unknown, T>;
  /** The top-level fields that hold entries by ID, starting with the usual one. */
  readonly sections: readonly string[];
  /** The fields with which an entry can start. */
  readonly firstFields: readonly string[];
  /** The length of text to repair, because repair can take quadratic time. */
  readonly maxRepairLength: number;
  /** Combines two versions, or two parts, of a file. */
  merge(earlier: T, later: T): T;
}

export interface Recovered<T> {
  readonly progress: T;
  /** The words that a newer release may have stored, such as a new kind of mark. `progress` omits them. */
  readonly unknown: readonly { readonly path: readonly string[]; readonly value: string }[];
  /** The first problem in the file, if it had to be repaired. */
  readonly damage?: Text | undefined;
  /** Whether the file has content that saving could discard, such as comments or duplicate keys. */
  readonly hasExtras?: boolean;
}

/**
 * Matches a string, a comment or a full-width punctuation mark typed with a Chinese input method. Unterminated strings
 * and comments also match.
 */
const token = /"(?:[^"\\\n]|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)|[，：｛｝]/g;

export function recoverProgress<T>(json: string, format: ProgressFormat<T>): Recovered<T> {
  if (!/^<{7}/m.test(json)) return recoverDocument(json, format);
  const sides = [conflictSide(json, '='), conflictSide(json, '<')].map((side) => recoverDocument(side, format));
  return combine(sides, format, text('a Git merge conflict', 'Git 合并冲突'));
}

/** Returns a copy of the progress with the unknown values back in their places, unless these are taken or gone. */
export function withUnknown<T>(progress: T, unknown: Recovered<T>['unknown']): T {
  const copy = structuredClone(progress);
  for (const { path, value } of unknown) {
    const parent = path.slice(0, -1).reduce((at, key) => at?.[key], Object(copy));
    if (parent) parent[path.at(-1) ?? ''] ??= value;
  }
  return copy;
}

function combine<T>(parts: readonly Recovered<T>[], { merge }: ProgressFormat<T>, damage: Text): Recovered<T> {
  const progress = parts.map((part) => part.progress).reduce((earlier, later) => merge(earlier, later));
  return { progress, unknown: parts.flatMap((part) => part.unknown), damage };
}

/**
 * Resolves every merge conflict in the text by keeping one side.
 * @param marker '<' to keep the first side, or '=' to keep the second side
 */
function conflictSide(json: string, marker: '<' | '='): string {
  let section = '>';
  const lines = json.split('\n').filter((line) => {
    const starts = /^([<|=>])\1{6}/.exec(line)?.[1];
    section = starts ?? section;
    return !starts && (section === '>' || section === marker);
  });
  return lines.join('\n');
}

function recoverDocument<T>(json: string, format: ProgressFormat<T>): Recovered<T> {
  let value: unknown;
  try {
    value = JSON5.parse(json);
  } catch (error) {
    const { lineNumber: line, columnNumber: column } = error as { lineNumber: number; columnNumber: number };
    const parts = splitByEntry(json, format).map((part) => validEntries(repairSyntax(part), format));
    const damage = text(`a syntax error at line ${line}, column ${column}`, `第 ${line} 行第 ${column} 列有语法错误`);
    return combine(parts, format, damage);
  }
  const contentLength = (source: string): number =>
    source.replace(/\\(?:u.{4}|.)/g, 'x').replace(/[\s,"']/g, '').length;
  return { hasExtras: contentLength(json) > contentLength(JSON.stringify(value)), ...validEntries(value, format) };
}

/** Splits the text into one document per entry, so that a missing or extra brace cannot affect later entries. */
function splitByEntry<T>(json: string, { sections, firstFields, maxRepairLength }: ProgressFormat<T>): string[] {
  const plain = json.slice(0, maxRepairLength).replace(token, (found) => {
    if (found.startsWith('/')) return ' ';
    return found.length === 1 ? found.normalize('NFKC') : found;
  });
  const [section, field] = [sections.join('|'), firstFields.join('|')];
  const entryStart = new RegExp(String.raw`(?="(?!(?:${section}|${field})")[\w#-]+"\s*:\s*\{\s*"(?:${field})")`);
  let current = sections[0];
  return ` ${plain}`.split(entryStart).map((part, i) => {
    const document = i === 0 ? part.slice(Math.max(0, part.indexOf('{'))) : `{"${current}": {${part}`;
    current = [...part.matchAll(new RegExp(String.raw`"(${section})"\s*:`, 'g'))].at(-1)?.[1] ?? current;
    return document;
  });
}

function repairSyntax(json: string): unknown {
  let rest = json;
  for (let attempt = 0; attempt < 3; attempt++) {
    try {
      return [JSON.parse(jsonrepair(rest))].flat()[0];
    } catch (error) {
      // Retry with only the text before the error.
      rest = rest.slice(0, (error as { position?: number }).position ?? 0);
    }
  }
  return {};
}

/** Removes the invalid and unknown values from `value`. */
function validEntries<T>(value: unknown, format: ProgressFormat<T>): Recovered<T> {
  const parsed = v.safeParse(format.schema, value);
  if (parsed.success) return { progress: parsed.output, unknown: [] };
  if (!parsed.issues[0].path)
    return { ...validEntries({}, format), damage: text('it is not a JSON object', '内容不是 JSON 对象') };
  const unknown: Recovered<T>['unknown'][number][] = [];
  let damage: Text | undefined;
  for (const { type, input, received, path = [] } of parsed.issues) {
    // Deleting an array element would leave an invalid hole, and a missing field cannot be deleted. Their parent goes.
    const entry = path.findLast((item) => item.type !== 'array' && item.value !== undefined);
    if (entry) Reflect.deleteProperty(entry.input as object, String(entry.key));
    const keys = path.map(({ key }) => String(key));
    const [name, shown] = [keys.join('.'), received.slice(0, 60)];
    if (type === 'picklist' && typeof input === 'string') unknown.push({ path: keys, value: input });
    else damage ??= text(`${shown} is not a valid value for ${name}`, `${name} 的值 ${shown} 无效`);
  }
  // An object that has lost a required field is invalid in turn.
  return { progress: validEntries(value, format).progress, unknown, damage };
}
