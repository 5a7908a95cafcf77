/** Option definition types, and the options that several commands share. */
import { searchSeconds } from '../../common/protocol/search-result.ts';
import { runtimeChoice } from '../../common/protocol/settings.ts';
import { type Text, text } from '../../common/text/text.ts';

export interface Option {
  readonly help: Text;
  /**
   * The placeholder for the option's value in the help text. Boolean flags have no placeholder. If the placeholder is
   * `<file>`, the path may start with `~`.
   */
  readonly value?: string;
  readonly short?: string;
  /** The permitted values, in lower case. */
  readonly choices?: readonly string[];
  /** The inclusive range of an integer option. */
  readonly range?: readonly [number, number];
  readonly repeatable?: true;
  /** This option is valid only in combination with at least one of the listed options. */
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
  json: { help: text('Print results and errors as JSON Lines.', '以 JSON Lines 格式输出结果和错误。') },
  quiet: { short: 'q', help: text('Do not print progress.', '不显示进度。') },
  progress: { help: text('Print progress to stderr even with --json.', '使用 --json 时也向 stderr 输出进度。') },
  locale: {
    value: '<locale>',
    help: text(
      'Output language, en or zh-cn (default: from LC_ALL, LC_MESSAGES or LANG).',
      '输出语言，en 或 zh-cn（默认取自 LC_ALL、LC_MESSAGES 或 LANG）。',
    ),
  },
  help: { short: 'h', help: text('Show help.', '显示帮助。') },
  version: { short: 'v', help: text('Show the version.', '显示版本号。') },
} as const satisfies Options;

export const serverOptions = {
  runtime: {
    value: '<runtime>',
    choices: runtimeChoice.options,
    help: text(
      'How to run the servers (default: auto). Overrides the settings file.',
      '服务器的运行方式（默认 auto），优先于设置文件。',
    ),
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
      'The code to test: a built-in client such as naive or reference, mine (your exercise), a file in any supported language, or a library ID.',
      '要测试的代码：naive、reference 等内置客户端，mine（你的练习），任何受支持语言的文件，或开源库的 ID。',
    ),
  },
  command: {
    value: '<command>',
    conflicts: 'client',
    help: text(
      'Command line that starts the program to test. It runs without a shell. Cannot be combined with --client.',
      '启动待测程序的命令行，不经过 shell 运行。不能与 --client 同时使用。',
    ),
  },
} as const satisfies Options;

export const searchOptions = {
  seconds: {
    value: '<n>',
    range: [1, searchSeconds.max],
    help: text(
      'Time limit for the search, in seconds. By default, the search runs past the configured limit if necessary to test every injection point and interleaving.',
      '搜索的时间上限（秒）。默认会在必要时超出设置的时长，直到测完所有注入点和交错顺序。',
    ),
  },
  seed: {
    value: '<n>',
    range: [0, 2 ** 32 - 1],
    help: text(
      'Seed for the search (default: random). The same seed produces the same faults in the same order.',
      '搜索的种子（默认随机）。种子相同，注入的故障及其顺序就相同。',
    ),
  },
  strict: {
    help: text(
      'Fail on advisory warnings too. Only the tests of a service have them.',
      '提示性警告也算失败。只有针对服务的测试才有这类警告。',
    ),
  },
} as const satisfies Options;

export const junit = {
  value: '<file>',
  help: text('Write a JUnit XML report.', '生成 JUnit XML 报告。'),
} as const satisfies Option;

export const inspectorOptions = {
  'lock-key': {
    value: '<pattern>',
    repeatable: true,
    help: text(
      "Treat Redis keys and ZooKeeper paths that match a pattern, such as 'job:*', as locks.",
      "将匹配的 Redis 键和 ZooKeeper 路径视为锁，例如 'job:*'。",
    ),
  },
  'ignore-key': {
    value: '<pattern>',
    repeatable: true,
    help: text(
      'Never treat matching keys or paths as locks. Takes precedence over --lock-key.',
      '不将匹配的键或路径视为锁，优先于 --lock-key。',
    ),
  },
  html: { value: '<file>', help: text('Save the timeline as an HTML page on exit.', '退出时把时间线保存为网页。') },
  'include-values': {
    requires: ['html'],
    help: text(
      'Include lock tokens, command arguments, responses and SQL literals in the HTML page.',
      '在网页中包含锁令牌、命令参数、响应和 SQL 字面量。',
    ),
  },
  ...serverOptions,
} as const satisfies Options;
