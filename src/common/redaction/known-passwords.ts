/**
 * Masks known passwords. Passwords that resemble ordinary text, such as `a` or `postgres`, are masked only in certain
 * contexts. Masking every occurrence of such a password would garble the text and make the password easy to guess.
 */
import { mask, maskByPosition, passwordName } from './credential-patterns.ts';
import { encodedPattern, replaceTruncated, spellingsOf } from './encodings.ts';

/**
 * The minimum length at which a truncated password is masked. Shorter prefixes are indistinguishable from ordinary
 * text.
 */
const minPrefixLength = 3;
const maxPieceLength = 128;
const commonWords = /^(?:postgres(?:ql)?|redis|mysql|mariadb|zookeeper|password|default|admin|false)$/i;
const assignment = String.raw`(?:${passwordName}(?:\\?["'] ?[:=,] ?\\?["']|(?: ?[:=(] ?)["']?| ["'])|(?:\bauth|requirepass|identified by)[ (]["']?)`;
/**
 * Matches the start of a word. Escape sequences and color codes are treated as word boundaries, even though they end in
 * a letter or digit.
 */
const wordStart = String.raw`(?:(?<![A-Za-z0-9])|(?<=\\[nrt]|(?:%|\\x|\\u00)[\da-fA-F]{2}|\[[\d;]{0,20}m))`;

/**
 * Returns whether a password is unlikely to appear in ordinary text. Words, numbers and names such as `order-1` are not
 * distinctive, because a lab may use them as keys or values.
 */
export function isDistinctive(password: string): boolean {
  if (password.length >= 20) return true;
  if (/^(?:[a-z]+|\d+)$/i.test(password)) return password.length >= 16;
  return password.length >= 7 && !/^\/?(?:[a-z]+|\d+)(?:[-_.:/ ](?:[a-z]+|\d+))*$/.test(password);
}

/** Splits a long password for matching, because regular expressions have a size limit. */
export function piecesOf(password: string): string[] {
  const characters = [...password];
  const pieces: string[] = [];
  // Split the password evenly, because a short final piece would be mistaken for ordinary text.
  for (let left = Math.ceil(characters.length / maxPieceLength); left > 0; left--)
    pieces.push(characters.splice(0, Math.ceil(characters.length / left)).join(''));
  return pieces;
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

/**
 * Returns a function that masks a password containing symbols. The regular expression is slow to compile, so it is not
 * built until the function receives text that could match.
 */
function lazyMasker(password: string): (text: string) => string {
  // Encoding never changes letters or digits, so they can be used for a quick preliminary check.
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

  /**
   * Masks every occurrence of a distinctive password. Other passwords are masked only in contexts such as
   * `password=...`.
   */
  inText(text: string): string {
    let rest = this.#withSymbols.reduce((masked, apply) => apply(masked), text).replace(this.#alphanumeric, mask);
    if (rest.includes('…')) {
      for (const spelling of this.#spellings) rest = replaceTruncated(rest, spelling, minPrefixLength, mask);
    }
    for (const pattern of this.#inContext) rest = rest.replace(pattern, `$1${mask}`);
    return maskByPosition(rest);
  }

  /**
   * Masks word-like passwords wherever they appear as whole words. Very short passwords and common names such as
   * `postgres` are not masked.
   */
  asWords(text: string): string {
    return text.replace(this.#asWord, mask);
  }

  /** Returns the passwords that {@link asWords} would mask. */
  wordsIn(text: string): string[] {
    const found = [...new Set(text.match(this.#asWord))].join('\n');
    return found ? this.#words.filter(({ pattern }) => found.search(pattern) >= 0).map(({ word }) => word) : [];
  }
}
