import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { splitAtSeparator } from './separator.ts';

/**
 * Extracts `--locale <name>` or `--locale=<name>` from the arguments before `--`. If the value is missing, the option
 * is left in place for the parser to report.
 */
export function takeLocale(args: readonly string[]): { locale: string | undefined; rest: string[] } {
  const rest = [...args];
  const at = splitAtSeparator(rest).own.findIndex((arg) => /^--locale(=|$)/.test(arg));
  const [, joined] = rest[at]?.split('=', 2) ?? [];
  const locale = joined ?? (at < 0 ? undefined : rest[at + 1]);
  if (!locale || locale.startsWith('-')) return { locale: undefined, rest };
  rest.splice(at, joined === undefined ? 2 : 1);
  return { locale, rest };
}

/** Returns whether a POSIX or BCP 47 locale identifies a real language. Untranslated languages fall back to English. */
export function isLocale(name: string): boolean {
  if (/^(zh|(en|c|posix)([-_.@]|$))/i.test(name)) return true;
  const code = /^([a-z]{2,3})(?:[-_.@]|$)/i.exec(name)?.[1];
  return code !== undefined && Intl.DateTimeFormat.supportedLocalesOf(code).length > 0;
}

/** @throws HumanError 'wrong-use' if the locale is unknown. */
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
