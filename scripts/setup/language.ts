import { takeLocale } from '../../src/cli/arguments/locale.ts';
import type { Language, Text } from '../../src/protocol/text.ts';
import { languageOf } from '../../src/protocol/text.ts';

const { LC_ALL, LC_MESSAGES, LANG } = process.env;

/** What `npm start -- --locale` names; undefined: the machine decides. */
export const { locale } = takeLocale(process.argv.slice(2));

/** The language of the person at the terminal. */
export const language: Language = languageOf(
  locale ?? (LC_ALL || LC_MESSAGES || LANG || Intl.DateTimeFormat().resolvedOptions().locale),
);

/** A text in that language. */
export function say(text: Text): string {
  return text[language];
}
