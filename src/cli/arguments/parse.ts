/** Validates a command line against the definitions in command-definitions.ts. */
import { parseArgs } from 'node:util';
import { userPath } from '../../common/platform/files/user-path.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type Arguments, type Command, type CommandName, commandNames, commands } from './command-definitions.ts';
import { withCurlValue } from './curl-argument.ts';
import { helpHint, synopsis } from './help.ts';
import { usageError } from './language-and-usage-error.ts';
import { checkLocale, takeLocale } from './locale.ts';
import { splitAtSeparator } from './separator.ts';
import { globalOptions, type Option, type Options } from './shared-options.ts';
import { suggestion } from './suggestions.ts';

type Values = Record<string, string | number | boolean | string[]>;

export type Request =
  | { readonly action: 'version' | 'help'; readonly name?: CommandName }
  | { readonly action: 'command'; readonly name: CommandName; readonly args: string[] };

/** Finds a global flag even in a command line that is otherwise invalid. */
export function hasFlag(args: readonly string[], name: keyof typeof globalOptions): boolean {
  const { short }: Option = globalOptions[name];
  return splitAtSeparator(withCurlValue(args)).own.some(
    (arg) => arg === `--${name}` || (short !== undefined && arg === `-${short}`),
  );
}

/**
 * Determines the command. Global options may precede its name.
 * @throws HumanError 'wrong-use' if the command is missing or unknown, or a global option is invalid.
 */
export function requestOf(argv: readonly string[]): Request {
  const { locale, rest: given } = takeLocale(argv);
  checkLocale(locale);
  const rest = withCurlValue(given);
  const { own } = splitAtSeparator(rest);
  const [first, second] = own.filter((arg) => !arg.startsWith('-'));
  if (first === 'version' || hasFlag(own, 'version')) return { action: 'version' };
  if (first === 'help' || hasFlag(own, 'help')) {
    const topic = first === 'help' ? second : first;
    return { action: 'help', name: topic === undefined || topic === 'help' ? undefined : commandNamed(topic) };
  }
  const at = first === undefined ? own.length : own.indexOf(first);
  readOptions(own.slice(0, at), globalOptions);
  if (first === undefined)
    throw usageError(
      text(`Missing command. Choose from: ${commandNames.join(', ')}.`, `缺少命令：${commandNames.join('、')}。`),
    );
  return { action: 'command', name: commandNamed(first), args: rest.toSpliced(at, 1) };
}

function commandNamed(typed: string): CommandName {
  const name = commandNames.find((known) => known === typed);
  if (name) return name;
  throw usageError(
    text(`Unknown command '${typed}'.`, `未知命令 '${typed}'。`),
    suggestion(typed, [...commandNames, 'help', 'version']),
  );
}

/**
 * Parses the arguments after a command's name.
 * @throws HumanError 'wrong-use' if they are invalid.
 */
export function parse<Name extends CommandName>(name: Name, args: readonly string[]): Arguments<Name> {
  const definition: Command = commands[name];
  const { options, takesProgram, alternative = '' } = definition;
  const { own, command: program } = takesProgram ? splitAtSeparator(args) : { own: [...args], command: undefined };
  const { values, positionals } = readOptions(own, { ...options, ...globalOptions }, name);
  const { argument, requires }: Partial<Command> = alternative in values ? {} : definition;
  if (argument && !argument.optional && positionals.length === 0) {
    throw usageError(text(`Missing argument <${argument.name}>.`, `缺少参数 <${argument.name}>。`), synopsis(name));
  }
  const extra = argument?.repeatable ? undefined : positionals[argument ? 1 : 0];
  // The argument is probably a part of the command, so it may be a credential.
  if (extra !== undefined && 'curl' in values)
    throw usageError(
      text('The shell split the curl command into several arguments.', 'shell 把 curl 命令拆成了多个参数。'),
      text(
        'Run dlab init --curl without a value, and paste the command.',
        '请运行不带参数值的 dlab init --curl，然后粘贴命令。',
      ),
    );
  if (extra !== undefined)
    throw usageError(text(`Unexpected argument '${extra}'.`, `多余的参数 '${extra}'。`), synopsis(name));
  if (program && !program[0]) throw usageError(text('Expected a command after --.', '-- 后面需要一条命令。'));
  requireOne(`dlab ${name}`, requires, values);
  for (const given of Object.keys(values)) {
    requireOne(`--${given}`, options[given]?.requires, values);
    const other = given === alternative ? definition.requires?.find((one) => one in values) : options[given]?.conflicts;
    if (other !== undefined && other in values) {
      throw usageError(text(`Specify --${other} or --${given}, not both.`, `--${other} 和 --${given} 不能同时使用。`));
    }
  }
  return { values: values as Arguments<Name>['values'], positionals, program };
}

function requireOne(subject: string, names: readonly string[] | undefined, values: Values): void {
  if (!names || names.some((name) => name in values)) return;
  const flags = names.map((name) => `--${name}`);
  throw usageError(
    text(`${subject} requires ${flags.join(' or ')}.`, `${subject} 需要与 ${flags.join(' 或 ')} 一起使用。`),
  );
}

function readOptions(
  args: string[],
  options: Options,
  command?: CommandName,
): { values: Values; positionals: string[] } {
  const types = Object.entries(options).map(
    ([name, { value, short }]) => [name, { type: value ? 'string' : 'boolean', ...(short ? { short } : {}) }] as const,
  );
  // Disable strict mode, because Node's error messages are English-only and include no suggestions.
  const { tokens, positionals } = parseArgs({ args, options: Object.fromEntries(types), strict: false, tokens: true });
  const values: Values = {};
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    const { name, value, inlineValue, index } = token;
    const option = Object.hasOwn(options, name) ? options[name] : undefined;
    if (!option) {
      if (!command && commandNames.some((each) => Object.hasOwn(commands[each].options, name))) {
        throw usageError(text(`--${name} must come after the command.`, `--${name} 必须写在命令之后。`));
      }
      const [typed = ''] = (args[index] ?? '').split('=');
      const known = Object.keys(options).map((each) => `--${each}`);
      throw usageError(
        text(`Unknown option '${token.rawName}'.`, `未知选项 '${token.rawName}'。`),
        suggestion(typed, known, helpHint(command)),
      );
    }
    if (!option.value) {
      if (value !== undefined) throw usageError(text(`--${name} takes no value.`, `--${name} 不接受参数值。`));
      values[name] = true;
    } else if (value === undefined || (value === '' && !option.repeatable) || (!inlineValue && /^-\D/.test(value))) {
      throw usageError(text(`Missing value: --${name} ${option.value}.`, `缺少参数值：--${name} ${option.value}。`));
    } else if (option.repeatable) {
      values[name] = [...((values[name] as string[] | undefined) ?? []), value];
    } else {
      if (name === 'locale') checkLocale(value);
      values[name] = convert(name, option, value);
    }
  }
  return { values, positionals };
}

function convert(name: string, { value, choices, range }: Option, raw: string): string | number {
  if (value === '<file>') return userPath(raw, `--${name}`);
  const invalid: Text = text(`Invalid value '${raw}' for --${name}.`, `--${name} 的值 '${raw}' 无效。`);
  if (choices) {
    if (choices.includes(raw.toLowerCase())) return raw.toLowerCase();
    throw usageError(invalid, suggestion(raw, choices));
  }
  if (!range) return raw;
  const [min, max] = range;
  if (/^\d+$/.test(raw) && Number(raw) >= min && Number(raw) <= max) return Number(raw);
  throw usageError(invalid, text(`Use an integer from ${min} to ${max}.`, `请使用 ${min} 到 ${max} 之间的整数。`));
}
