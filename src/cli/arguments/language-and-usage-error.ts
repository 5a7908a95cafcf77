/** Selects the output language and creates usage errors. */
import { HumanError } from '../../common/text/errors.ts';
import { type Language, languageOf, type Text } from '../../common/text/text.ts';
import { argv } from './command-line.ts';
import { isLocale, takeLocale } from './locale.ts';

const { locale } = takeLocale(argv);
const { LC_ALL, LC_MESSAGES, LANG } = process.env;

/** The language specified by a valid `--locale`, or otherwise by the locale environment variables. */
export const language: Language = languageOf(locale && isLocale(locale) ? locale : LC_ALL || LC_MESSAGES || LANG);

/** Creates an error for invalid arguments. If `next` is omitted, the message refers to the command's help. */
export function usageError(cause: Text, next?: Text): HumanError {
  return new HumanError('wrong-use', cause, next);
}
