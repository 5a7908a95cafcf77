import { isDeepStrictEqual } from 'node:util';
import JSON5 from 'json5';
import { checkNesting, fileTooDeep, maxNesting, readUserFile } from '../platform/files/size-limits.ts';
import { decodeText } from '../platform/files/text-encoding.ts';
import { errorMessage, HumanError } from '../protocol/errors.ts';
import { parseSettings, type Settings } from '../protocol/settings.ts';
import { type Text, text } from '../protocol/text.ts';
import { nearest } from './arguments/suggestions.ts';
import { warn } from './output/output.ts';

type Tree = Record<string, unknown>;

const prefix = 'distributedLab';

/** A backslash, with the rest of its escape sequence if it starts one. */
const backslashes = /\\(?:u[\da-fA-F]{4}|x[\da-fA-F]{2}|["'\\/bfnrtv\n])?/g;
const backslashAdvice = text(
  'In JSON, a backslash starts an escape sequence. Write it as \\\\, or use / in paths.',
  '在 JSON 中，反斜杠表示转义。请写成 \\\\，路径中也可以改用 /。',
);

/**
 * Reads them from a file, with `--runtime` over it. The file may be VS Code's own settings.json, with its comments: what is not ours
 * in it is left out, and names with dots are taken apart.
 * @throws HumanError 'no-file', 'not-unicode', 'file-too-large', 'file-too-deep', 'bad-setting'
 */
export async function readSettings(file: string | undefined, runtime: string | undefined): Promise<Settings> {
  const raw = file === undefined ? {} : await readOwnSettings(file);
  const settings = parseSettings({ ...raw, ...(runtime === undefined ? {} : { runtime }) });
  warnAboutUnknown(raw, settings);
  return settings;
}

/** Ours, nested at the dots: those with the extension's prefix, or all where none has it. */
export function ownSettings(all: Tree, file = 'settings.json'): Tree {
  const put = (into: Tree, [head = '', ...rest]: string[], value: unknown, depth: number): void => {
    // Each dot in a name is a level too.
    if (depth + rest.length > maxNesting) throw fileTooDeep(file);
    if (head === '__proto__') return;
    if (rest.length > 0 || isTree(value)) {
      const below = isTree(into[head]) ? into[head] : {};
      into[head] = below;
      if (rest.length > 0) put(below, rest, value, depth + 1);
      else for (const [name, each] of Object.entries(value as Tree)) put(below, name.split('.'), each, depth + 1);
    } else into[head] = value;
  };
  const nested: Tree = {};
  for (const [name, value] of Object.entries(all)) put(nested, name.split('.'), value, 1);
  const own = nested[prefix];
  return isTree(own) ? own : nested;
}

/** @param settings complete, so that any other name is unknown */
function warnAboutUnknown(raw: Tree, settings: Tree, above = ''): void {
  for (const [name, value] of Object.entries(raw)) {
    const known = settings[name];
    if (isTree(value) && isTree(known)) warnAboutUnknown(value, known, `${above}${name}.`);
    if (Object.hasOwn(settings, name)) continue;
    const similar = nearest(name, Object.keys(settings));
    const hint = similar
      ? text(` Did you mean '${above}${similar}'?`, `是不是想写 '${above}${similar}'？`)
      : text('', '');
    warn(
      text(
        `There is no setting '${above}${name}': it is left out.${hint.en}`,
        `没有名为 '${above}${name}' 的设置项，已忽略。${hint['zh-cn']}`,
      ),
    );
  }
}

function isTree(value: unknown): value is Tree {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

async function readOwnSettings(file: string): Promise<Tree> {
  const unreadable = (why: Text, next?: Text, options?: ErrorOptions): HumanError =>
    new HumanError(
      'no-file',
      text(`The settings file ${file} cannot be read: ${why.en}.`, `无法读取设置文件 ${file}：${why['zh-cn']}。`),
      next,
      options,
    );
  const parse = (json: string): Tree => {
    const tree: unknown = JSON5.parse(json);
    if (isTree(tree)) return ownSettings(tree, file);
    throw unreadable(text('it is not an object in braces', '内容不是用花括号括起来的对象'));
  };
  let advice: Text | undefined;
  try {
    const json = decodeText(await readUserFile(file), file);
    // VS Code accepts an empty settings.json.
    if (json.trim() === '') return {};
    checkNesting(json, file);
    // JSON5 silently drops a backslash that starts no escape sequence, so "data\history" would name another folder.
    const literal = json.replace(backslashes, (found) => (found === '\\' ? '\\\\' : found));
    if (literal === json) return parse(json);
    const intended = parse(literal);
    advice = backslashAdvice;
    const own = parse(json);
    const name = Object.keys(own).find((key) => !isDeepStrictEqual(own[key], intended[key]));
    if (name === undefined) return own;
    throw unreadable(
      text(`the setting '${name}' contains a single backslash`, `设置项 '${name}' 含有单个反斜杠`),
      advice,
    );
  } catch (cause) {
    if (cause instanceof HumanError) throw cause;
    const why = errorMessage(cause).replace(/^JSON5: /, '');
    throw unreadable(text(why, why), advice, { cause });
  }
}
