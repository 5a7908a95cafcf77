/** Splits a pasted command into words, in the quoting of bash, cmd or Windows PowerShell. Nothing is expanded or run. */
import { isUtf8 } from 'node:buffer';

export interface ShellCommand {
  readonly words: string[];
  /** The text after the first command. It starts with a quote if that quote is never closed. */
  readonly rest: string;
  /** Whether a shell would have replaced a variable or a nested command. */
  readonly hasExpansion: boolean;
}

/** A part of a word, and the function that decodes its first group. */
type Piece = readonly [pattern: RegExp, decode: (content: string) => string, expands?: RegExp];

const controls: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };

function decodeAnsiC(content: string): string {
  return content.replace(/(?:\\x[\da-fA-F]{2}|\\[0-7]{1,3})+|\\u[\da-fA-F]{4}|\\[bfnrtv\\'"?]/g, (sequence) => {
    const kind = sequence.charAt(1);
    if (kind === 'u') return String.fromCharCode(Number.parseInt(sequence.slice(2), 16));
    if (!/[x\d]/.test(kind)) return controls[kind] ?? kind;
    const codes = sequence.split('\\').slice(1);
    const bytes = Buffer.from(codes.map((code) => Number(code.startsWith('x') ? `0${code}` : `0o${code}`)));
    // Firefox writes the characters up to U+00FF as if they were bytes.
    return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1');
  });
}

const bashExpansion = /(?<!\\)(?:\$[A-Za-z_({]|`)/;
const bash: readonly Piece[] = [
  [/'([^']*)'/y, String],
  [/\$'((?:[^'\\]|\\.)*)'/sy, decodeAnsiC],
  [/"((?:[^"\\]|\\.)*)"/sy, (content) => content.replace(/\\(?:\n|([$`"\\]))/g, '$1'), bashExpansion],
  [/\\(?:\n|(.))/y, String],
  [/((?:[^\s'"\\$|;]|\$(?!')|;(?=\S))+)/y, String, bashExpansion],
];

const withoutCarets = (content: string): string => content.replace(/\^\n?(.)/gs, '$1');
/** Browsers double every backslash, although Windows undoes that only before a quote. */
const withoutEscapes = (content: string): string => content.replace(/\\([\\"])|"(")/g, '$1$2');

function decodeCmdString(content: string): string {
  const isFromOlderChrome = /\^\\\^|\^%\^|\^&|^\^[{[]/.test(content);
  return withoutEscapes(isFromOlderChrome ? withoutCarets(content) : content.replace(/\^([\n^])/g, '$1'));
}

const cmd: readonly Piece[] = [
  [/\^"((?:\^?\\\^?[^^]|\^[^"\\]|[^^\\])*)\^"/y, (content) => withoutEscapes(withoutCarets(content))],
  [/"((?:\\\^?[^^]|""|[^"\\])*)"/y, decodeCmdString, /%[A-Za-z_]\w{2,}%(?![\dA-F]{2})/],
  [/\^\n?([^"])/y, String],
  [/([^\s"^|]+)/y, String],
];

/** Windows PowerShell passes a string's quotes on as they are, so they are escaped for the program. */
const decodePowerShell = (content: string): string =>
  content.replaceAll("''", "'").replace(/\\+"?/g, (run) => (run.endsWith('"') ? run.slice(run.length / 2) : run));
const powerShell: readonly Piece[] = [[/'((?:[^']|'')*)'/y, decodePowerShell], ...bash];
/** Only Windows PowerShell needs backslashes in single-quoted JSON, and only there is `curl` another command. */
const fromPowerShell = /^curl\.exe\s.*?[\s=]'(?=[^'"]*\\")[^'"]*[{[]/is;

/** Spaces and line continuations, which may have lost their line break or their mark when they were pasted. */
const separator = /(?:[^\S\n]|[\\^`](?:\s+|$)|\n\s*(?=-))*/y;

export function splitShellCommand(pasted: string): ShellCommand {
  const source = pasted.replace(/\r\n?/g, '\n').trim();
  const beforeSingleQuotes = source.split(/\s\$?'/, 1)[0] ?? '';
  const isCmd = /\s\^["\s]|\^\\\^"|[{[]\s*""[^\s"]/.test(beforeSingleQuotes);
  const pieces = isCmd ? cmd : fromPowerShell.test(source) ? powerShell : bash;
  const words: string[] = [];
  let [at, hasExpansion] = [0, false];
  const take = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    const match = pattern.exec(source);
    if (match) at = pattern.lastIndex;
    return match ? (match[1] ?? '') : undefined;
  };
  const takePiece = (): string | undefined => {
    for (const [pattern, decode, expands] of pieces) {
      const content = take(pattern);
      if (content === undefined) continue;
      hasExpansion ||= expands?.test(content) ?? false;
      return decode(content);
    }
    return undefined;
  };
  while (take(separator) !== undefined && !/^(?:[&#<]|\d?>)/.test(source.slice(at, at + 2))) {
    const parts: string[] = [];
    for (let part = takePiece(); part !== undefined; part = takePiece()) parts.push(part);
    if (parts.length === 0) break;
    words.push(parts.join(''));
  }
  return { words, rest: source.slice(at), hasExpansion };
}

export function hasOpenQuote({ rest }: ShellCommand): boolean {
  return /^[$^]?['"]/.test(rest);
}
