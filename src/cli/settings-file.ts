import { isDeepStrictEqual } from 'node:util';
import JSON5 from 'json5';
import { checkNesting, fileTooDeep, maxNesting, readUserFile } from '../common/platform/files/size-limits.ts';
import { decodeText } from '../common/platform/files/text-encoding.ts';
import { parseSettings, type Settings } from '../common/protocol/settings.ts';
import { errorMessage, HumanError } from '../common/text/errors.ts';
import { type Text, text } from '../common/text/text.ts';
import { nearest } from './arguments/suggestions.ts';
import { warn } from './output/output.ts';

type Tree = Record<string, unknown>;

const prefix = 'distributedLab';

/** Matches a valid escape sequence or a lone backslash. */
const backslashes = /\\(?:u[\da-fA-F]{4}|x[\da-fA-F]{2}|["'\\/bfnrtv\n])?/g;
const backslashAdvice = text(
  'In JSON, a backslash starts an escape sequence. Write it as \\\\, or use / in paths.',
  '在 JSON 中，反斜杠表示转义。请写成 \\\\，路径中也可以改用 /。',
);

/**
 * Reads settings from a file and applies the `--runtime` override. The format is compatible with VS Code's
 * settings.json. Comments and unrelated settings are ignored, and dotted names are expanded into nested objects.
 * @throws HumanError 'no-file', 'not-unicode', 'file-too-large' or 'file-too-deep' if the file cannot be read.
 * @throws HumanError 'bad-setting' if a value is invalid.
 */
export async function readSettings(file: string | undefined, runtime: string | undefined): Promise<Settings> {
  const raw = file === undefined ? {} : await readOwnSettings(file);
  const settings = parseSettings({ ...raw, ...(runtime === undefined ? {} : { runtime }) });
  warnAboutUnknown(raw, settings);
  return settings;
}

/**
 * Expands dotted names into nested objects and returns the settings under `distributedLab`. If no setting has that
 * prefix, returns all settings.
 */
export function ownSettings(all: Tree, file = 'settings.json'): Tree {
  const put = (into: Tree, [head = '', ...rest]: string[], value: unknown, depth: number): void => {
    // Each dot in a setting name adds one level of nesting.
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

/**
 * Warns about unknown setting names in `raw`.
 * @param settings the parsed settings, whose keys define the valid names
 */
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
        `Ignoring unknown setting '${above}${name}'.${hint.en}`,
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
    throw unreadable(text('it must contain a JSON object', '内容必须是 JSON 对象'));
  };
  let advice: Text | undefined;
  try {
    const json = decodeText(await readUserFile(file), file);
    // VS Code accepts an empty settings.json.
    if (json.trim() === '') return {};
    checkNesting(json, file);
    // Detect lone backslashes, which JSON5 silently drops. For example, "data\history" would be read as "datahistory".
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

/** Only --seconds can cut a search short. The time limit of the settings applies to the extra runs after it. */
export function searchLimits(seconds: number | undefined, { search }: Settings): { seconds: number; extent?: 'whole' } {
  return seconds === undefined ? { seconds: search.seconds, extent: 'whole' } : { seconds };
}
