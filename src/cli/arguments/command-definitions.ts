/** The definition of each command. Parsing, help and suggestions are derived from it. */
import { starterLanguages } from '../../course/exercises/starter-code.ts';
import { searchSeconds } from '../../protocol/search-result.ts';
import { type Text, text } from '../../protocol/text.ts';
import {
  clientOptions,
  type globalOptions,
  inspectorOptions,
  junit,
  type Options,
  searchOptions,
  serverOptions,
  type ValuesOf,
} from './shared-options.ts';

export interface Command {
  readonly summary: Text;
  readonly details?: Text;
  readonly argument?: { readonly name: string; readonly optional?: true; readonly repeatable?: true };
  /** The arguments after `--` are a program to run. */
  readonly takesProgram?: true;
  readonly options: Options;
  /** At least one of these options must be given. */
  readonly requires?: readonly string[];
  /** The arguments after the command's name. */
  readonly examples: readonly string[];
}

export const exerciseExtensions: Readonly<Record<string, string>> = { typescript: '.ts', ...starterLanguages };
export const verifySeed = 1;

export const commands = {
  list: {
    summary: text('List the labs and their scenes.', '列出实验及其场景。'),
    details: text(
      'Includes the workspace labs in .distributed-lab/ of the current folder or its nearest parent that has any.',
      '也会列出当前目录或最近的上级目录中 .distributed-lab/ 下的工作区实验。',
    ),
    options: {},
    examples: ['', '--json'],
  },
  exercise: {
    summary: text("Create a lab's exercise in the current folder.", '在当前文件夹中创建实验的练习。'),
    details: text('An existing file is never overwritten.', '不会覆盖已有的文件。'),
    argument: { name: 'lab' },
    options: {
      language: {
        value: '<language>',
        choices: Object.keys(exerciseExtensions),
        help: text('The programming language.', '练习使用的编程语言。'),
      },
    },
    examples: ['redis-lock', 'redis-lock --language java'],
  },
  run: {
    summary: text("Run a lab's scenes and check the results.", '运行实验的场景并检查结果。'),
    details: text(
      'Runs every built-in client unless you choose one. Exits with 1 if a verdict differs from the expected one. The naive client is expected to fail some scenes.',
      '未指定客户端时运行所有内置客户端。结论与预期不符时退出码为 1。naive 客户端在部分场景中出错属于预期结果。',
    ),
    argument: { name: 'lab' },
    options: {
      scene: { value: '<scene>', help: text('Run one scene (default: all).', '只运行一个场景（默认全部）。') },
      ...clientOptions,
      places: {
        requires: ['client', 'command'],
        help: text(
          'If the scenes pass, search for faults at every injection point.',
          '场景全部通过后，在每个注入点搜索故障。',
        ),
      },
      seconds: {
        ...searchOptions.seconds,
        requires: ['places'],
        help: text(
          'Time limit for the search (default: extended until every injection point is tested).',
          '搜索的时间上限（默认自动延长，直到测完所有注入点）。',
        ),
      },
      seed: { ...searchOptions.seed, requires: ['places'] },
      'require-complete': { ...searchOptions['require-complete'], requires: ['places'] },
      html: {
        value: '<file>',
        help: text('Save a single run as an offline page.', '把单次运行保存为可离线打开的网页。'),
      },
      junit,
      ...serverOptions,
    },
    examples: [
      'redis-lock --client mine',
      'redis-lock --scene wrong-release --client naive --html run.html',
      'redis-lock --client lock.py --places --junit report.xml',
    ],
  },
  break: {
    summary: text('Search for faults that break your code.', '搜索能攻破代码的故障。'),
    details: text(
      'Reports the smallest set of faults found, and exits with 1 if the code fails.',
      '代码被攻破时，报告找到的最小故障组合，退出码为 1。',
    ),
    argument: { name: 'lab' },
    options: { ...clientOptions, ...searchOptions, junit, ...serverOptions },
    requires: ['client', 'command'],
    examples: ['redis-lock --client mine', 'redis-lock --client lock.py --seed 7 --require-complete'],
  },
  check: {
    summary: text('Check a saved history or shared page again.', '重新检查已保存的历史或分享的网页。'),
    details: text(
      'Needs no servers. Exits with 1 if the verdict differs from the expected one.',
      '不需要服务器。结论与预期不符时退出码为 1。',
    ),
    argument: { name: 'file' },
    options: { junit },
    examples: ['run.html', 'history.jsonl --junit report.xml'],
  },
  verify: {
    summary: text('Verify that a lab behaves as it declares.', '验证实验的行为是否与其声明一致。'),
    details: text(
      'Verifies all labs unless you name one. Exits with 1 if a check fails.',
      '未指定实验时验证全部实验。任何一项检查失败时退出码为 1。',
    ),
    argument: { name: 'lab', optional: true },
    options: {
      ...searchOptions,
      seconds: {
        ...searchOptions.seconds,
        range: [0, searchSeconds.most],
        help: text(
          `Time limit for each search (default: ${searchSeconds.usual}; 0 runs only the scenes).`,
          `每次搜索的时间上限（默认 ${searchSeconds.usual} 秒；0 表示只运行场景）。`,
        ),
      },
      seed: {
        ...searchOptions.seed,
        help: text(`The seed of each search (default: ${verifySeed}).`, `每次搜索的种子（默认 ${verifySeed}）。`),
      },
      junit,
      ...serverOptions,
    },
    examples: ['redis-lock --seconds 0', 'my-lab --require-complete --junit report.xml'],
  },
  up: {
    summary: text('Start a sandbox and show its locks and transactions.', '启动沙箱，显示其中的锁和事务。'),
    details: text(
      'Servers: redis, zookeeper, postgres (these three by default) and mariadb. Stopping discards their data. A command after -- runs with REDIS_URL, DATABASE_URL, ZOOKEEPER_HOSTS and more set, and determines the exit code.',
      '服务器：redis、zookeeper、postgres（默认启动这三个）和 mariadb，停止后数据会被丢弃。-- 之后的命令会获得 REDIS_URL、DATABASE_URL、ZOOKEEPER_HOSTS 等环境变量，dlab 返回该命令的退出码。',
    ),
    argument: { name: 'server', optional: true, repeatable: true },
    takesProgram: true,
    options: inspectorOptions,
    examples: ['', 'redis postgres -- node app.js'],
  },
  inspect: {
    summary: text('Show the locks and transactions of existing servers.', '显示现有服务器上的锁和事务。'),
    details: text(
      'Read-only. Accepts redis://, rediss://, postgresql://, mariadb:// and zookeeper:// URLs. Warnings do not affect the exit code.',
      '只读。支持 redis://、rediss://、postgresql://、mariadb:// 和 zookeeper:// 形式的 URL。警告不影响退出码。',
    ),
    argument: { name: 'url', repeatable: true },
    options: {
      once: { help: text('Print one report and exit.', '输出一次报告后退出。') },
      ...inspectorOptions,
      runtime: { ...serverOptions.runtime, help: text('Has no effect on this command.', '对此命令没有影响。') },
    },
    examples: ['redis://localhost:6379 --once'],
  },
  questions: {
    summary: text('Print interview questions and answers as Markdown.', '以 Markdown 格式输出面试题和答案。'),
    argument: { name: 'lab', optional: true },
    options: {},
    examples: ['', 'redis-lock --locale zh-cn'],
  },
  doctor: {
    summary: text('Check this machine and suggest fixes.', '运行环境诊断并给出修复建议。'),
    details: text('Exits with 1 if labs cannot run here.', '本机无法运行实验时退出码为 1。'),
    options: serverOptions,
    examples: ['', '--runtime containers'],
  },
} as const satisfies Record<string, Command>;

export type CommandName = keyof typeof commands;
export const commandNames = Object.keys(commands) as CommandName[];

/** The validated arguments of a command. */
export interface Arguments<Name extends CommandName> {
  readonly values: ValuesOf<(typeof commands)[Name]['options'] & typeof globalOptions>;
  readonly positionals: readonly string[];
  /** The arguments after `--`, for a command that runs a program. */
  readonly program: readonly string[] | undefined;
}
