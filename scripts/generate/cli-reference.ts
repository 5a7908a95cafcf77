/** Generates the sections of the CLI reference from the definitions that `dlab` uses to parse its arguments. */
import { type Command, type CommandName, commandNames, commands } from '../../src/cli/arguments/command-definitions.ts';
import { synopses } from '../../src/cli/arguments/help.ts';
import { globalOptions, type Option, type Options } from '../../src/cli/arguments/shared-options.ts';
import { failureOf } from '../../src/cli/output/errors-and-exit-codes.ts';
import { exitCodeOf, stopSignals } from '../../src/cli/signals.ts';
import { caseLabels } from '../../src/common/faults/published-faults.ts';
import { HumanError } from '../../src/common/text/errors.ts';
import { type Language, type Text, text } from '../../src/common/text/text.ts';
import { code, codeList, localizedTable } from './markdown.ts';

type ArgumentName = Extract<(typeof commands)[CommandName], { argument: object }>['argument']['name'];

const argumentHelp: Readonly<Record<ArgumentName, Text>> = {
  target: text(
    'A lab ID, a saved schedule, a shared page, or the history of a failure that a search found.',
    '实验 ID、保存的调度、分享的网页，或搜索找到的错误的历史。',
  ),
  lab: text('A lab ID, as shown by `dlab list`.', '实验 ID，可用 `dlab list` 查看。'),
  id: text('An incident ID, as shown by `dlab incident`.', '事故 ID，可用 `dlab incident` 查看。'),
  file: text('Path to the history or HTML page.', '历史文件或 HTML 网页的路径。'),
  server: text('A server to start.', '要启动的服务器。'),
  url: text("A server's connection URL.", '服务器的连接 URL。'),
};

/** One representative error code for each exit code, with the exit code's meaning. */
const failures: Readonly<Record<string, Text>> = {
  'service-down': text(
    'A check failed or is undecided, or a server or program could not start.',
    '检查失败或结果未定，或者服务器或程序无法启动。',
  ),
  'wrong-use': text('An argument, setting or input file is invalid.', '参数、设置或输入文件无效。'),
  'command-not-executable': text(
    'The command after `dlab up --` is not executable.',
    '`dlab up --` 之后的命令不可执行。',
  ),
  'command-not-found': text('The command after `dlab up --` was not found.', '找不到 `dlab up --` 之后的命令。'),
};

const description = text('Description', '说明');
const repeatableNote = text(' Repeatable.', '可重复指定。');

type Entry = [name: string, option: Option];

const entriesOf = (name: CommandName): Entry[] => Object.entries<Option>(commands[name].options);
const allEntries = commandNames.flatMap(entriesOf);
const isSame = ([name, { help }]: Entry, [other, option]: Entry): boolean => name === other && help === option.help;
const isShared = (entry: Entry): boolean => allEntries.filter((other) => isSame(entry, other)).length > 1;

/** The options that several commands describe in the same words. Each command adds its own `requires`. */
const sharedOptions: Options = Object.fromEntries(
  allEntries.filter(isShared).map(([name, { requires: _, ...option }]) => [name, option]),
);

/** Returns the page's generated sections, keyed by name. */
export function cliReference(language: Language): Record<string, string> {
  const links = commandNames.map((name) => `[${code(name)}](#dlab-${name})`);
  const isError = (name: string): boolean => name.startsWith('error-');
  const faultCases = [
    ...Object.entries(caseLabels).flatMap(([name, label]) => (isError(name) ? [] : [[code(name), label]])),
    [codeList(Object.keys(caseLabels).filter(isError), language), text('gets that error', '收到相应的错误')],
  ];
  const optionTable = (options: Options): string =>
    localizedTable([text('Option', '选项'), description], optionRows(options, language), language);
  return {
    overview: text(`Commands: ${links.join(', ')}.\n`, `命令：${links.join('、')}。\n`)[language],
    'global options': optionTable(globalOptions),
    'shared options': optionTable(sharedOptions),
    commands: commandNames.map((name) => commandSection(name, language)).join('\n'),
    'exit codes': exitCodeTable(language),
    'fault cases': localizedTable([text('Name', '名称'), text('The process…', '进程遇到的故障')], faultCases, language),
  };
}

function commandSection(name: CommandName, language: Language): string {
  const { summary, details, examples }: Command = commands[name];
  const options = Object.fromEntries(entriesOf(name).filter((entry) => !isShared(entry)));
  const rows = [...argumentRows(name, language), ...optionRows(options, language)];
  const blocks = [
    `## dlab ${name}\n`,
    ...synopses(name).map((line) => `${line[language].trim().replace(/dlab .*/, code)}\n`),
    `${withCodeSpans([summary[language], details?.[language]].join(language === 'en' ? ' ' : '')).trim()}\n`,
    rows.length > 0 && localizedTable([text('Argument or option', '参数或选项'), description], rows, language),
    sharedOptionsLine(name, language),
    ['```sh', ...examples.map((args) => `dlab ${name} ${args}`.trimEnd()), '```\n'].join('\n'),
  ];
  return blocks.filter(Boolean).join('\n');
}

function sharedOptionsLine(name: CommandName, language: Language): string | false {
  const flags = entriesOf(name)
    .filter(isShared)
    .map(([option, { requires }]) => {
      const others = requires?.map((other) => code(`--${other}`));
      const note = others && text(` (requires ${others.join(' or ')})`, `（需要 ${others.join(' 或 ')}）`)[language];
      return code(`--${option}`) + (note ?? '');
    });
  const line = text(
    `[Shared options](#shared-options): ${flags.join(', ')}.`,
    `[共用选项](#共用选项)：${flags.join('、')}。`,
  );
  return flags.length > 0 && `${line[language]}\n`;
}

function argumentRows(name: CommandName, language: Language): string[][] {
  const { argument, takesProgram }: Command = commands[name];
  const rows: string[][] = [];
  if (argument) {
    const notes = [argument.optional && text(' Optional.', '可省略。'), argument.repeatable && repeatableNote];
    const help = argumentHelp[argument.name as ArgumentName][language];
    rows.push([code(`<${argument.name}>`), help + notes.map((note) => note?.[language]).join('')]);
  }
  if (takesProgram) {
    const help = text('A program to run, followed by its arguments. Optional.', '要运行的程序及其参数。可省略。');
    rows.push([code('-- <command>'), help[language]]);
  }
  return rows;
}

function optionRows(options: Options, language: Language): string[][] {
  return Object.entries(options).map(([name, option]) => {
    const long = `--${name} ${option.value ?? ''}`.trimEnd();
    return [codeList(option.short ? [`-${option.short}`, long] : [long], language), describeOption(option, language)];
  });
}

function describeOption({ help, choices, range, repeatable, requires }: Option, language: Language): string {
  const flags = requires?.map((name) => code(`--${name}`));
  const notes = [
    choices && text(` One of: ${codeList(choices, 'en')}.`, `可选值：${codeList(choices, 'zh-cn')}。`),
    range && text(` An integer from ${range.join(' to ')}.`, `取 ${range.join(' 到 ')} 的整数。`),
    repeatable && repeatableNote,
    flags && text(` Requires ${flags.join(' or ')}.`, `需要同时指定 ${flags.join(' 或 ')}。`),
  ];
  return withCodeSpans(help[language]) + notes.map((note) => note?.[language]).join('');
}

const codeWords = `[A-Z]+_[A-Z]+|LANG|dlab(?: (?:${commandNames.join('|')}))?|naive|reference|mine`;

/** Formats the commands, flags, URL schemes, environment variables and client names in plain help text as code. */
function withCodeSpans(help: string): string {
  return help.replace(new RegExp(String.raw`--[a-z-]*|\w+://|\.distributed-lab/|\b(?:${codeWords})\b`, 'g'), code);
}

function exitCodeTable(language: Language): string {
  const success = text(
    'The command succeeded. Every verdict was as expected, and no search found a failure.',
    '命令成功。所有结论都符合预期，搜索也没有发现错误。',
  );
  const errors = Object.entries(failures).map(([error, meaning]) => [
    String(failureOf(new HumanError(error, meaning)).exitCode),
    meaning,
  ]);
  const signals = stopSignals
    .toSorted((a, b) => exitCodeOf(a) - exitCodeOf(b))
    .map((signal) => [String(exitCodeOf(signal)), text(`Interrupted by ${signal}.`, `被 ${signal} 中断。`)]);
  return localizedTable([text('Code', '退出码'), description], [['0', success], ...errors, ...signals], language);
}
