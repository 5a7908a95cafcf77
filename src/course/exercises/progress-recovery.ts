/** Reads a progress file that was edited or merged by hand, and keeps every entry that is still valid. */
import JSON5 from 'json5';
import { jsonrepair } from 'jsonrepair';
import * as v from 'valibot';
import { type Text, text } from '../../common/text/text.ts';
import { type LabProgress, type Progress, progressSchema, untouched } from './progress.ts';
import { mergeResults } from './revision-results.ts';

export interface Recovered {
  readonly progress: Progress;
  /** The first problem in the file, if it had to be repaired. */
  readonly damage?: Text;
  /** Whether the file has content that saving could discard, such as comments or duplicate keys. */
  readonly hasExtras?: boolean;
}

/**
 * Maximum length of text to repair, because repair can take quadratic time. A real progress file is far shorter, even
 * with every lab completed.
 */
const maxRepairLength = 100_000;

/**
 * Matches a string, a comment or a full-width punctuation mark typed with a Chinese input method. Unterminated strings
 * and comments also match.
 */
const token = /"(?:[^"\\\n]|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)|[，：｛｝]/g;
const labStart = /(?="(?!labs"|scenes")[\w-]+"\s*:\s*\{\s*"scenes")/;

export function recoverProgress(json: string): Recovered {
  if (!/^<{7}/m.test(json)) return recoverDocument(json);
  const sides = [conflictSide(json, '='), conflictSide(json, '<')].map((side) => recoverDocument(side).progress);
  return { progress: combine(sides), damage: text('a Git merge conflict', 'Git 合并冲突') };
}

/** Merges the lab progress from several documents. For all other fields, the last document takes precedence. */
function combine(parts: readonly Progress[]): Progress {
  const labs: Progress['labs'] = {};
  for (const [id, lab] of parts.flatMap((part) => Object.entries(part.labs)))
    labs[id] = merge(lab, { ...untouched, ...labs[id] });
  return Object.assign({}, ...parts, { labs });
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

function merge(ours: LabProgress, theirs: LabProgress): LabProgress {
  const passed = Object.entries(theirs.scenes).filter(([, value]) => /^\d/.test(value));
  return {
    ...theirs,
    ...ours,
    ...mergeResults(ours, theirs),
    scenes: { ...theirs.scenes, ...ours.scenes, ...Object.fromEntries(passed) },
    hints: Math.max(ours.hints, theirs.hints),
    solutionSeen: ours.solutionSeen || theirs.solutionSeen,
  };
}

function recoverDocument(json: string): Recovered {
  let value: unknown;
  try {
    value = JSON5.parse(json);
  } catch (error) {
    const { lineNumber: line, columnNumber: column } = error as { lineNumber: number; columnNumber: number };
    return {
      progress: combine(splitByLab(json).map((part) => validEntries(repairSyntax(part)).progress)),
      damage: text(`a syntax error at line ${line}, column ${column}`, `第 ${line} 行第 ${column} 列有语法错误`),
    };
  }
  const contentLength = (source: string): number =>
    source.replace(/\\(?:u.{4}|.)/g, 'x').replace(/[\s,"']/g, '').length;
  return { hasExtras: contentLength(json) > contentLength(JSON.stringify(value)), ...validEntries(value) };
}

/** Splits the text into one document per lab, so that a missing or extra brace cannot affect later labs. */
function splitByLab(json: string): string[] {
  const plain = json.slice(0, maxRepairLength).replace(token, (found) => {
    if (found.startsWith('/')) return ' ';
    return found.length === 1 ? found.normalize('NFKC') : found;
  });
  const [head = '', ...labs] = ` ${plain}`.split(labStart);
  return [head.slice(Math.max(0, head.indexOf('{'))), ...labs.map((lab) => `{"labs": {${lab}`)];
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

/** Removes the invalid entries from `value`. */
function validEntries(value: unknown): Recovered {
  const parsed = v.safeParse(progressSchema, value);
  if (parsed.success) return { progress: parsed.output };
  const name = v.getDotPath(parsed.issues[0]);
  if (name === null) return { progress: { labs: {} }, damage: text('it is not a JSON object', '内容不是 JSON 对象') };
  for (const { path } of parsed.issues) {
    // Deleting an array element would leave an invalid hole, so delete the whole array.
    const entry = path?.findLast(({ type }) => type !== 'array');
    if (entry) Reflect.deleteProperty(entry.input as object, String(entry.key));
  }
  const { received } = parsed.issues[0];
  const shown = received.slice(0, 60);
  return {
    progress: v.parse(progressSchema, value),
    damage: text(`${shown} is not a valid value for ${name}`, `${name} 的值 ${shown} 无效`),
  };
}
