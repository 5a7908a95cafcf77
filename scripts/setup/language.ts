import { takeLocale } from '../../src/cli/arguments/locale.ts';
import type { Language, Text } from '../../src/common/text/text.ts';
import { languageOf } from '../../src/common/text/text.ts';

const { LC_ALL, LC_MESSAGES, LANG } = process.env;

/** The value of `npm start -- --locale`, or undefined to use the system locale. */
export const { locale } = takeLocale(process.argv.slice(2));

/** The language for terminal output. */
export const language: Language = languageOf(
  locale ?? (LC_ALL || LC_MESSAGES || LANG || Intl.DateTimeFormat().resolvedOptions().locale),
);

/** Returns the text in the terminal's language. */
export function localize(text: Text): string {
  return text[language];
}
