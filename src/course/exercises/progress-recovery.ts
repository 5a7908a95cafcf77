/** Reads a progress file that was edited or merged by hand, and keeps every entry that is still valid. */
import JSON5 from 'json5';
import { jsonrepair } from 'jsonrepair';
import * as v from 'valibot';
import { type Text, text } from '../../protocol/text.ts';
import { type LabProgress, type Progress, progressSchema, untouched } from './progress.ts';

export interface Recovered {
  readonly progress: Progress;
  /** The first problem in the file, if it had to be repaired. */
  readonly damage?: Text;
  /** Whether saving could lose something, such as comments or duplicate keys. */
  readonly hasExtras?: boolean;
}

/** Repairing takes quadratic time on some input. A file with every lab completed is far shorter. */
const maxRepairLength = 100_000;

/** A string, a comment, or full-width punctuation from a Chinese input method. Strings and comments may be unterminated. */
const token = /"(?:[^"\\\n]|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)|[，：｛｝]/g;
const labStart = /(?="(?!labs"|scenes")[\w-]+"\s*:\s*\{\s*"scenes")/;

export function recoverProgress(json: string): Recovered {
  if (!/^<{7}/m.test(json)) return recoverDocument(json);
  const sides = [conflictSide(json, '='), conflictSide(json, '<')].map((side) => recoverDocument(side).progress);
  return { progress: combine(sides), damage: text('a Git merge conflict', 'Git 合并冲突') };
}

/** Keeps the progress of all parts. For any other field, the last part wins. */
function combine(parts: readonly Progress[]): Progress {
  const labs: Progress['labs'] = {};
  for (const [id, lab] of parts.flatMap((part) => Object.entries(part.labs)))
    labs[id] = merge(lab, { ...untouched, ...labs[id] });
  return Object.assign({}, ...parts, { labs });
}

/**
 * Returns the text with only one side of each merge conflict.
 * @param marker the conflict marker character that starts that side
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
      // Keep the part before the error.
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
    const entry = path?.at(-1);
    if (entry) Reflect.deleteProperty(entry.input as object, String(entry.key));
  }
  const { received } = parsed.issues[0];
  const shown = received.slice(0, 60);
  return {
    progress: v.parse(progressSchema, value),
    damage: text(`${shown} is not a valid value for ${name}`, `${name} 的值 ${shown} 无效`),
  };
}
