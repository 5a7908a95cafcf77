/** The language of this invocation, and usage errors. */
import { HumanError } from '../../protocol/errors.ts';
import { type Language, languageOf, type Text } from '../../protocol/text.ts';
import { isLocale, takeLocale } from './locale.ts';

const { locale } = takeLocale(process.argv.slice(2));
const { LC_ALL, LC_MESSAGES, LANG } = process.env;

/** The language of a valid `--locale`, else that of the terminal. */
export const language: Language = languageOf(locale && isLocale(locale) ? locale : LC_ALL || LC_MESSAGES || LANG);

/** An error in the arguments. Without `next`, it is reported with a pointer to the command's help. */
export function usageError(cause: Text, next?: Text): HumanError {
  return new HumanError('wrong-use', cause, next);
}
