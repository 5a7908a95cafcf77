/** The form of an option's definition, and the options that several commands share. */
import { searchSeconds } from '../../protocol/search-result.ts';
import { runtimeChoice } from '../../protocol/settings.ts';
import { type Text, text } from '../../protocol/text.ts';

export interface Option {
  readonly help: Text;
  /** The placeholder shown in help. An option without one is a flag. A `<file>` may start with `~`. */
  readonly value?: string;
  readonly short?: string;
  /** The permitted values, in lower case. */
  readonly choices?: readonly string[];
  /** The value is an integer in this inclusive range. */
  readonly range?: readonly [number, number];
  readonly repeatable?: true;
  /** At least one of these options must also be given. */
  readonly requires?: readonly string[];
  readonly conflicts?: string;
}

export type Options = Readonly<Record<string, Option>>;

type ValueOf<O> = O extends { range: unknown }
  ? number
  : O extends { repeatable: true }
    ? string[]
    : O extends { value: string }
      ? string
      : boolean;

export type ValuesOf<O> = { readonly [Name in keyof O]?: ValueOf<O[Name]> };

export const globalOptions = {
  json: { help: text('Print JSON Lines, including errors.', '以 JSON Lines 格式输出，错误也不例外。') },
  quiet: { short: 'q', help: text('Do not print progress.', '不显示进度。') },
  progress: { help: text('Print progress even with --json.', '使用 --json 时也显示进度。') },
  locale: {
    value: '<locale>',
    help: text("en or zh-cn (default: the terminal's language).", 'en 或 zh-cn（默认使用终端的语言）。'),
  },
  help: { short: 'h', help: text('Show help.', '显示帮助。') },
  version: { short: 'v', help: text('Show the version.', '显示版本号。') },
} as const satisfies Options;

export const serverOptions = {
  runtime: {
    value: '<runtime>',
    choices: runtimeChoice.options,
    help: text('How to run the servers.', '服务器的运行方式。'),
  },
  settings: {
    value: '<file>',
    help: text(
      "Read settings from a JSON file, such as VS Code's settings.json.",
      '从 JSON 文件（例如 VS Code 的 settings.json）读取设置。',
    ),
  },
} as const satisfies Options;

export const clientOptions = {
  client: {
    value: '<client>',
    help: text(
      'The code to test: naive, reference, mine (your exercise), a file in any language, or a library.',
      '要测试的代码：naive、reference、mine（你的练习）、任意语言的文件或开源库。',
    ),
  },
  command: {
    value: '<command>',
    conflicts: 'client',
    help: text('Test the program that this command starts.', '测试由这条命令启动的程序。'),
  },
} as const satisfies Options;

export const searchOptions = {
  seconds: {
    value: '<n>',
    range: [1, searchSeconds.most],
    help: text(
      `Time limit for the search (default: ${searchSeconds.usual}).`,
      `搜索的时间上限（默认 ${searchSeconds.usual} 秒）。`,
    ),
  },
  seed: {
    value: '<n>',
    range: [0, 2 ** 32 - 1],
    help: text(
      'The same seed injects the same faults in the same order (default: random).',
      '种子相同，注入的故障及其顺序就相同（默认随机）。',
    ),
  },
  'require-complete': { help: text('Exit with 1 if a search is incomplete.', '搜索未完成时以退出码 1 结束。') },
} as const satisfies Options;

export const junit = {
  value: '<file>',
  help: text('Write a JUnit XML report.', '生成 JUnit XML 报告。'),
} as const satisfies Option;

export const inspectorOptions = {
  'lock-key': {
    value: '<pattern>',
    repeatable: true,
    help: text("Treat matching keys as locks, as in 'job:*'.", "将匹配的键视为锁，例如 'job:*'。"),
  },
  'ignore-key': {
    value: '<pattern>',
    repeatable: true,
    help: text('Never treat matching keys as locks.', '不将匹配的键视为锁。'),
  },
  html: { value: '<file>', help: text('Save the timeline as a page on exit.', '退出时把时间线保存为网页。') },
  'include-values': {
    requires: ['html'],
    help: text("Include the application's values in the page.", '在网页中包含应用的数据值。'),
  },
  ...serverOptions,
} as const satisfies Options;
