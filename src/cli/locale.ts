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
