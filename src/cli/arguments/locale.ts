import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import { splitAtSeparator } from './separator.ts';

/**
 * Takes `--locale <name>` or `--locale=<name>` out of the arguments before `--`. Without a name it stays, so that the
 * command reports it.
 */
export function takeLocale(words: readonly string[]): { locale: string | undefined; rest: string[] } {
  const rest = [...words];
  const at = splitAtSeparator(rest).own.findIndex((word) => /^--locale(=|$)/.test(word));
  const [, joined] = rest[at]?.split('=', 2) ?? [];
  const locale = joined ?? (at < 0 ? undefined : rest[at + 1]);
  if (!locale || locale.startsWith('-')) return { locale: undefined, rest };
  rest.splice(at, joined === undefined ? 2 : 1);
  return { locale, rest };
}

/** Whether a POSIX or BCP 47 name stands for a real language. Languages without a translation get English. */
export function isLocale(name: string): boolean {
  if (/^(zh|(en|c|posix)([-_.@]|$))/i.test(name)) return true;
  const code = /^([a-z]{2,3})(?:[-_.@]|$)/i.exec(name)?.[1];
  return code !== undefined && Intl.DateTimeFormat.supportedLocalesOf(code).length > 0;
}

/** @throws HumanError 'wrong-use' */
export function checkLocale(name: string | undefined): void {
  if (name === undefined || isLocale(name)) return;
  throw new HumanError(
    'wrong-use',
    text(`Unknown locale '${name}'.`, `未知的语言 '${name}'。`),
    text(
      'Use --locale zh-cn for Chinese or --locale en for English.',
      '中文请用 --locale zh-cn，英文请用 --locale en。',
    ),
  );
}
