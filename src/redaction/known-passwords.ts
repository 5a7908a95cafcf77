/**
 * Masks known passwords. Replacing every `a` or `postgres` would damage the text and reveal the password, so the less a
 * password differs from ordinary text, the more context it needs to be masked.
 */
import { mask, maskByPosition, passwordName } from './credential-patterns.ts';
import { encodedPattern, replaceTruncated, spellingsOf } from './encodings.ts';

/** A shorter prefix of a truncated password is indistinguishable from other text. */
const minPrefixLength = 3;
const commonWords = /^(?:postgres(?:ql)?|redis|mysql|mariadb|zookeeper|password|default|admin|false)$/i;
const assignment = String.raw`(?:${passwordName}(?:\\?["'] ?[:=,] ?\\?["']|(?: ?[:=(] ?)["']?| ["'])|(?:\bauth|requirepass|identified by)[ (]["']?)`;
/** Escapes and color codes end in a letter or a digit, but are not part of the next word. */
const wordStart = String.raw`(?:(?<![A-Za-z0-9])|(?<=\\[nrt]|(?:%|\\x|\\u00)[\da-fA-F]{2}|\[[\d;]{0,20}m))`;

/** Returns false for a word, a number or a name such as `order-1`, which may also be a key or a value in a lab. */
function isDistinctive(password: string): boolean {
  if (password.length >= 20) return true;
  if (/^(?:[a-z]+|\d+)$/i.test(password)) return password.length >= 16;
  return password.length >= 7 && !/^\/?(?:[a-z]+|\d+)(?:[-_.:/ ](?:[a-z]+|\d+))*$/.test(password);
}

function longestFirst(passwords: readonly string[]): string[] {
  return passwords.toSorted((a, b) => b.length - a.length);
}

function hasSymbols(password: string): boolean {
  return /[^A-Za-z0-9]/.test(password);
}

function anyOf(passwords: readonly string[]): string {
  return passwords.length > 0 ? `(?:${longestFirst(passwords).map(encodedPattern).join('|')})` : '(?!)';
}

/** The pattern of a password with symbols is slow to compile, so it is built only for text that could match. */
function lazyMasker(password: string): (text: string) => string {
  // Letters and digits are the same in every encoding.
  const literals = password.match(/[A-Za-z0-9]+/g) ?? [];
  let pattern: RegExp | undefined;
  return (text) => {
    if (text.length < password.length || !literals.every((literal) => text.includes(literal))) return text;
    pattern ??= new RegExp(encodedPattern(password), 'g');
    return text.replace(pattern, mask);
  };
}

function wordPattern(words: readonly string[]): RegExp {
  return new RegExp(`${wordStart}${anyOf(words)}(?![A-Za-z0-9])`, 'g');
}

export class PasswordMask {
  readonly #withSymbols: readonly ((text: string) => string)[];
  readonly #alphanumeric: RegExp;
  readonly #spellings: readonly string[];
  readonly #inContext: readonly RegExp[];
  readonly #asWord: RegExp;
  readonly #words: readonly { word: string; pattern: RegExp }[];

  constructor(passwords: readonly string[]) {
    const distinctive = passwords.filter(isDistinctive);
    const ordinary = passwords.filter((password) => !isDistinctive(password));
    const words = ordinary.filter((password) => password.length >= 5 && !commonWords.test(password));
    this.#withSymbols = longestFirst(distinctive.filter(hasSymbols)).map(lazyMasker);
    this.#alphanumeric = new RegExp(anyOf(distinctive.filter((password) => !hasSymbols(password))), 'g');
    this.#spellings = distinctive.flatMap(spellingsOf);
    this.#inContext = [
      new RegExp(`(:|%3[aA])${anyOf(ordinary)}(?=@|%40)`, 'g'),
      new RegExp(`(${assignment})${anyOf(ordinary)}(?![\\w-]|\\.\\w)`, 'gi'),
    ];
    this.#asWord = wordPattern(words);
    this.#words = words.map((word) => ({ word, pattern: wordPattern([word]) }));
  }

  /** Masks distinctive passwords everywhere, and all others where the context identifies them as passwords. */
  inText(text: string): string {
    let rest = this.#withSymbols.reduce((masked, apply) => apply(masked), text).replace(this.#alphanumeric, mask);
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

  /** Returns the passwords that {@link asWords} would mask. */
  wordsIn(text: string): string[] {
    const found = [...new Set(text.match(this.#asWord))].join('\n');
    return found ? this.#words.filter(({ pattern }) => found.search(pattern) >= 0).map(({ word }) => word) : [];
  }
}
