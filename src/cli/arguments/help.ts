/** Help text, generated from the command definitions. */

import { libraries } from '../../common/course/library-list.ts';
import { wrap } from '../../common/platform/wrap-text.ts';
import { type Language, type Text, text } from '../../common/text/text.ts';
import { type Command, type CommandName, commandNames, commands } from './command-definitions.ts';
import { globalOptions, type Options } from './shared-options.ts';

const columns = 80;
const labelColumns = 26;
type Row = readonly [label: string, description: string];

export function helpHint(name?: CommandName): Text {
  const call = name ? `dlab ${name} --help` : 'dlab --help';
  return text(`Run '${call}' for usage.`, `运行 '${call}' 查看用法。`);
}

export function synopsis(name?: CommandName): Text {
  return synopses(name)[0];
}

/** Returns one line for each way to call a command. */
export function synopses(name?: CommandName): [Text, ...Text[]] {
  const { takesProgram, requires, options, alternative }: Partial<Command> = name ? commands[name] : {};
  const flag = (each: string): string => `--${each} ${options?.[each]?.value}`;
  const parts = [
    name ? withArgument(name) : '<command>',
    requires && `(${requires.map(flag).join(' | ')})`,
    '[options]',
    takesProgram && '[-- <command>]',
  ];
  const call = `dlab ${parts.filter(Boolean).join(' ')}`;
  const other = alternative && `dlab ${name} ${flag(alternative)} [options]`;
  return [text(`Usage: ${call}`, `用法：${call}`), ...(other ? [text(`   or: ${other}`, `或者：${other}`)] : [])];
}

/** Returns the help for one command, or the overview if `name` is undefined. */
export function helpLines(name: CommandName | undefined, language: Language): string[] {
  const section = (title: Text, lines: readonly string[]): string[] =>
    lines.length > 0 ? ['', title[language], ...lines] : [];
  const paragraph = (content: Text | undefined): string[] => (content ? ['', ...fill(content[language], columns)] : []);
  const global = section(text('Global options:', '通用选项：'), table(optionRows(globalOptions, language)));
  if (!name) {
    return [
      synopsis()[language],
      ...paragraph(
        text('Test distributed locks and transactions on real servers.', '在真实服务器上测试分布式锁和事务。'),
      ),
      ...section(
        text('Commands:', '命令：'),
        table(commandNames.map((each) => [withArgument(each), commands[each].summary[language]])),
      ),
      ...global,
      ...paragraph(
        text(
          'Exit codes: 0 success, 1 failure, 2 usage error, 130 interrupted.',
          '退出码：0 成功，1 失败，2 用法错误，130 被中断。',
        ),
      ),
      text("Run 'dlab <command> --help' for options and examples.", "运行 'dlab <command> --help' 查看选项和示例。")[
        language
      ],
    ];
  }
  const { summary, details, options }: Command = commands[name];
  return [
    ...synopses(name).map((line) => line[language]),
    ...paragraph(summary),
    ...paragraph(details),
    ...section(text('Options:', '选项：'), table(optionRows(options, language))),
    ...global,
    ...section(text('Libraries, by lab:', '各实验可用的开源库：'), 'client' in options ? table(libraryRows()) : []),
    ...section(
      text('Examples:', '示例：'),
      examplesOf(name).map((example) => `  ${example}`),
    ),
  ];
}

/** Returns a command's definition for `--help --json`. */
export function helpJson(name: CommandName, language: Language): object {
  const { summary, argument, options }: Command = commands[name];
  const all = Object.entries({ ...options, ...globalOptions });
  return {
    command: name,
    summary: summary[language],
    argument,
    options: all.map(([option, definition]) => ({ name: option, ...definition, help: definition.help[language] })),
    examples: examplesOf(name),
  };
}

function examplesOf(name: CommandName): string[] {
  return commands[name].examples.map((args) => `dlab ${name} ${args}`.trimEnd());
}

function withArgument(name: CommandName): string {
  const { argument }: Command = commands[name];
  if (!argument) return name;
  const placeholder = `<${argument.name}>${argument.repeatable ? '...' : ''}`;
  return `${name} ${argument.optional ? `[${placeholder}]` : placeholder}`;
}

function optionRows(options: Options, language: Language): Row[] {
  return Object.entries(options).map(([name, { help, value, short, choices, repeatable, requires }]) => {
    const flags = requires?.map((each) => `--${each}`);
    const sentences = [
      help,
      choices && text(` One of: ${choices.join(', ')}.`, `可选：${choices.join('、')}。`),
      repeatable && text(' Repeatable.', '可重复指定。'),
      flags && text(` Requires ${flags.join(' or ')}.`, `需要 ${flags.join(' 或 ')}。`),
    ];
    return [
      `${short ? `-${short}, ` : ''}--${name} ${value ?? ''}`,
      sentences.map((each) => each?.[language]).join(''),
    ];
  });
}

function libraryRows(): Row[] {
  const byLab = Map.groupBy(libraries, ({ labs }) => labs.join(', '));
  return [...byLab].map(([labs, group]) => [labs, group.map(({ id }) => id).join(', ')]);
}

function table(rows: readonly Row[]): string[] {
  return rows.flatMap(([label, description]) =>
    fill(description, columns - labelColumns).map(
      (line, i) => `  ${i === 0 ? label : ''} `.padEnd(labelColumns) + line,
    ),
  );
}

/**
 * Wraps a paragraph. A line must not start with Chinese punctuation, so two columns are reserved for keeping
 * punctuation on the previous line.
 */
function fill(paragraph: string, width: number): string[] {
  const rows = wrap(paragraph, width - 2).map((row) => row.trim());
  return rows
    .join('\n')
    .replace(/\n([，。、；：）]+)/g, '$1\n')
    .split('\n')
    .filter(Boolean);
}
