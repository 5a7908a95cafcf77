/**
 * Masks known passwords. Replacing every `a` or `postgres` would damage the text and reveal the password, so the less a
 * password differs from ordinary text, the more context it needs to be masked.
 */
import { mask, maskByPosition, passwordName } from './credentials.ts';
import { encodedPattern, replaceTruncated, spellingsOf } from './encodings.ts';

/** A shorter prefix of a truncated password cannot be told from other text. */
const minPrefixLength = 3;
const commonWords = /^(?:postgres(?:ql)?|redis|mysql|mariadb|zookeeper|password|default|admin|false)$/i;
const assignment = String.raw`(?:${passwordName}(?:\\?["'] ?[:=,] ?\\?["']|(?: ?[:=(] ?)["']?| ["'])|(?:\bauth|requirepass|identified by)[ (]["']?)`;

/** False for a word, a number or a name such as `order-1`, which may also be a key or a value in a lab. */
function isDistinctive(password: string): boolean {
  if (password.length >= 20) return true;
  if (/^(?:[a-z]+|\d+)$/i.test(password)) return password.length >= 16;
  return password.length >= 7 && !/^\/?(?:[a-z]+|\d+)(?:[-_.:/ ](?:[a-z]+|\d+))*$/.test(password);
}

function anyOf(passwords: readonly string[]): string {
  const longestFirst = passwords.toSorted((a, b) => b.length - a.length);
  return passwords.length > 0 ? `(?:${longestFirst.map(encodedPattern).join('|')})` : '(?!)';
}

export class PasswordMask {
  readonly #anywhere: RegExp;
  readonly #spellings: readonly string[];
  readonly #inContext: readonly RegExp[];
  readonly #asWord: RegExp;

  constructor(passwords: readonly string[]) {
    const distinctive = passwords.filter(isDistinctive);
    const ordinary = passwords.filter((password) => !isDistinctive(password));
    const words = ordinary.filter((password) => password.length >= 5 && !commonWords.test(password));
    this.#anywhere = new RegExp(anyOf(distinctive), 'g');
    this.#spellings = distinctive.flatMap(spellingsOf);
    this.#inContext = [
      new RegExp(`(:|%3[aA])${anyOf(ordinary)}(?=@|%40)`, 'g'),
      new RegExp(`(${assignment})${anyOf(ordinary)}(?![\\w-]|\\.\\w)`, 'gi'),
    ];
    this.#asWord = new RegExp(`(?<![A-Za-z0-9])${anyOf(words)}(?![A-Za-z0-9])`, 'g');
  }

  /** Masks distinctive passwords everywhere, and all others where the context identifies them as passwords. */
  inText(text: string): string {
    let rest = text.replace(this.#anywhere, mask);
    if (rest.includes('…')) {
      for (const spelling of this.#spellings) rest = replaceTruncated(rest, spelling, minPrefixLength, mask);
    }
    for (const pattern of this.#inContext) rest = rest.replace(pattern, `$1${mask}`);
    return maskByPosition(rest);
  }

  /** Masks the remaining passwords as whole words, except for very short ones and names such as `postgres`. */
  asWords(text: string): string {
    return text.replace(this.#asWord, mask);
  }
}
