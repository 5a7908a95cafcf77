import { type ParseArgsConfig, parseArgs } from 'node:util';
import { text } from '../protocol/text.ts';
import { wrongUse } from './usage.ts';

type Options = NonNullable<ParseArgsConfig['options']>;

/**
 * Takes the words of a call apart; `names` says which words without a dash it takes, in order; `[one]` may be left out,
 * and a last name with `…` may be repeated.
 * @throws HumanError 'wrong-use'
 */
export function parse<O extends Options>(args: string[], options: O, names: readonly string[]) {
  const parsed = (() => {
    try {
      return parseArgs({ args, options, allowPositionals: true, strict: true });
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      // Node's message goes on to suggest `--`, after which `dlab up` would run the option as a command.
      const unknown = /^Unknown option ('.*?')/.exec(why)?.[1];
      if (unknown) throw wrongUse(text(`Unknown option ${unknown}.`, `未知选项 ${unknown}。`));
      throw wrongUse(text(why, `参数有误：${why}`));
    }
  })();
  const needed = names.filter((name) => !name.startsWith('[')).length;
  const most = names.at(-1)?.includes('…') ? Number.POSITIVE_INFINITY : names.length;
  if (parsed.positionals.length < needed || parsed.positionals.length > most) {
    throw wrongUse(
      names.length === 0
        ? text('This command takes no names.', '这个命令不接受位置参数。')
        : text(`Expected: ${names.join(' ')}.`, `需要：${names.join(' ')}。`),
    );
  }
  return parsed;
}

/** A number of the call. @throws HumanError 'wrong-use' */
export function numberOf(option: string, raw: string | undefined, least: number, most: number): number | undefined {
  if (raw === undefined) return undefined;
  const number = /^\d+$/.test(raw) ? Number(raw) : Number.NaN;
  if (number >= least && number <= most) return number;
  throw wrongUse(
    text(
      `${option} is a whole number from ${least} to ${most}, not '${raw}'.`,
      `${option} 应为 ${least} 到 ${most} 的整数，而不是 '${raw}'。`,
    ),
  );
}
