/**
 * Finds functions and commands in a source file by their text. Commands are located this way only if the program reports
 * no source lines, for example because its driver has no hook.
 */
import type { SourceLine } from '../../common/protocol/history.ts';
import { isStatement } from '../../common/sql/analyze.ts';
import { boundaries, type CommandShape } from './trace.ts';

/** A function and its range of zero-based lines, inclusive. */
interface Definition {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

const definitions = [
  /\b(?:def|function|func)\s+(?:\([^)]*\)\s*)?(\w+)\s*[(<[]/,
  /^\s*(?:export\s+)?(?:const\s+)?(\w+)\s*[:=]\s*(?:async\s*)?\(.*=>/,
  /^\s*(?!\s|(?:if|for|while|switch|catch|else|return|await|new|defer|go)\b|(?:try|synchronized) \()(?:[\w<>[\],.?]+ )*(\w+)\([^()]*\)[^()=;]*\{/,
];
const dispatch = /["'](\w+)["'][:,]\s*(?:\w+(?:\(|::))?(\w+)/g;
/** Driver methods whose names do not start with the name of the command that they send. */
const methods: Readonly<Record<string, string>> = {
  children: 'get_?children',
  exists: 'checkExists',
  eval: 'run',
  evalsha: 'run|eval',
};
const limits = { lines: 5000, columns: 400 } as const;

const indentOf = (line: string): number => line.search(/\S/);
const plain = (name: string): string => name.replace(/[\W_]/g, '').toLowerCase();
/** Splits code into words, dropping the placeholders that drivers rewrite. */
const wordsOf = (code: string): string[] =>
  code
    .toLowerCase()
    .replace(/%(?:\(\w+\))?[sdv]|\\n/g, ' ')
    .match(/[a-z_]+/g) ?? [];

export class SourceIndex {
  readonly #file: string;
  readonly #lines: readonly string[];
  readonly #words: readonly { readonly word: string; readonly at: number }[];
  readonly #functions: readonly Definition[];

  constructor(file: string, source: string) {
    this.#file = file;
    this.#lines = source
      .split(/\r?\n/, limits.lines)
      .map((line) =>
        line.slice(0, limits.columns).replace(/^\s*(?:\/\/|#(?!\w+\()|\/?\*|import\b).*|\s(?:\/\/|#) .*/, ''),
      );
    this.#words = this.#lines.flatMap((line, at) => wordsOf(line).map((word) => ({ word, at })));
    this.#functions = this.#lines.flatMap((line, from) => {
      const name = definitions.map((pattern) => pattern.exec(line)?.[1]).find(Boolean);
      if (!name) return [];
      const end = this.#lines.findIndex(
        (next, at) => at > from && /^\s*[^\s)]/.test(next) && indentOf(next) <= indentOf(line),
      );
      return [{ name, from, to: (end === -1 ? this.#lines.length : end) - 1 }];
    });
  }

  /** Returns the line that defines an operation or, failing that, the line that dispatches it. */
  definitionOf(operation: string): SourceLine | undefined {
    return this.#line(this.#entry(operation)?.from ?? this.#quoting(operation)[0]);
  }

  /**
   * Returns the line that chooses a call, such as an entry in a list of steps. `sentAt` can be in a shared helper, so it
   * is preferred only if it names the operation.
   */
  callNaming(service: string, operation: string, sentAt: SourceLine | undefined): SourceLine | undefined {
    const named = this.#matching(new RegExp(`["' ]${operation.replace(/\W/g, '.')}["']`));
    if (sentAt?.file === this.#file && named.includes(sentAt.line - 1)) return sentAt;
    return this.#line(named.find((at) => this.#lines[at]?.includes(service)) ?? named[0]);
  }

  /** Returns the lines of the string literal that contains a script. */
  scriptOf(script: string): { readonly code: string; readonly line: SourceLine | undefined }[] | undefined {
    const [from] = this.#containing(wordsOf(script));
    if (from === undefined) return undefined;
    const to =
      this.#matching(/["'`]\)?[;,]?\s*$|`[,)]|["'], \d,/).find(
        (at) => at >= from && !/call\([^)]*\)\s*$/.test(this.#lines[at] ?? ''),
      ) ?? from;
    return this.#lines.slice(from, to + 1).map((code, i) => ({ code, line: this.#line(from + i) }));
  }

  /** Returns the first line after `start` that matches and is in the same function. */
  nextMatch(start: SourceLine | undefined, pattern: RegExp): SourceLine | undefined {
    if (start?.file !== this.#file) return undefined;
    const end = this.#enclosing(start.line - 1)?.to ?? 0;
    return this.#line(this.#matching(pattern).find((at) => at >= start.line && at <= end));
  }

  /**
   * Returns the line that most likely sent a command. Among several matches, prefers code that the operation calls, and
   * then the first match after the operation's previous command.
   */
  locate(
    step: Pick<CommandShape, 'operation' | 'name' | 'code'>,
    operation: string,
    previous = 0,
  ): SourceLine | undefined {
    const reachable = this.#reachable(operation);
    const score = (at: number): number =>
      (reachable.some(({ from, to }) => from <= at && at <= to) ? 4 : 0) +
      // Lookups in a map or a future have a literal key or no argument.
      (/\.get\w*\((?:\)|\d|["']\w+["'][,)])/i.test(this.#lines[at] ?? '') && step.name === 'GET' ? 0 : 2) +
      (at >= previous ? 1 : 0);
    return this.#line(this.#candidates(step).sort((a, b) => score(b) - score(a))[0]);
  }

  #candidates({ operation, name, code }: Pick<CommandShape, 'operation' | 'name' | 'code'>): number[] {
    if (operation.startsWith('call ')) {
      const calls = this.#matching(/\bcall[(<[]/i).filter((at) => this.#enclosing(at)?.from !== at);
      const named = this.#quoting(name).filter((at) => this.#enclosing(at));
      return named.length > 0 ? named : calls;
    }
    const quoted = this.#containing(wordsOf(code)).flatMap((at) => this.#usesOf(at));
    if (quoted.length > 0) return quoted;
    if (isStatement(operation))
      return boundaries.includes(name) ? this.#matching(/transaction\(|AutoCommit\(|\.Begin/) : [];
    const method = plain(name);
    const alias = Object.hasOwn(methods, method) ? `|${methods[method]}` : '';
    return this.#matching(new RegExp(`\\.(?:${method}${alias})(?:nx|w|data|ete|args|_?async|_?create\\w*)?\\(`, 'i'));
  }

  /** Returns the lines on which the longest prefix of the words begins. */
  #containing(words: readonly string[]): number[] {
    if (words.length === 0) return [];
    let [longest, found] = [Math.min(2, words.length), [] as number[]];
    for (const [start, { at }] of this.#words.entries()) {
      let length = 0;
      while (length < words.length && this.#words[start + length]?.word === words[length]) length++;
      if (length > longest) [longest, found] = [length, []];
      if (length === longest) found.push(at);
    }
    // A one-word statement, such as COMMIT, must be a method call or an uppercase string.
    if (words.length > 1) return found;
    const [word = ''] = words;
    const uses = [new RegExp(`\\.${word}\\(`, 'i'), new RegExp(`["']${word.toUpperCase()}["']`)];
    return found.filter((at) => uses.some((use) => use.test(this.#lines[at] ?? '')));
  }

  /** If a line is part of a top-level constant, returns the lines that use the constant. */
  #usesOf(at: number): number[] {
    if (this.#enclosing(at)) return [at];
    const name = this.#lines
      .slice(Math.max(0, at - 1), at + 1)
      .map((line) => /^[\w\s]*?(\w+) =\s*(?:$|[\w.]*\(?["'`]|[\w.]*\($)/.exec(line)?.[1])
      .findLast(Boolean);
    const uses = name ? this.#matching(new RegExp(`\\b${name}\\b`)).filter((use) => this.#enclosing(use)) : [];
    return uses.length > 0 ? uses : [at];
  }

  #reachable(operation: string): Definition[] {
    const entry = this.#entry(operation);
    const found = new Set(entry ? [entry] : []);
    for (const { from, to } of found) {
      const names = new Set(
        this.#lines
          .slice(from, to + 1)
          .join('\n')
          .match(/\w+/g),
      );
      for (const other of this.#functions) if (names.has(other.name)) found.add(other);
    }
    return [...found];
  }

  #entry(operation: string): Definition | undefined {
    const wanted = plain(operation);
    // A dispatch table can give the handler another name, as in `"order": on(place)`.
    const handlers = this.#lines.flatMap((line) =>
      [...line.matchAll(dispatch)].flatMap(([, key, handler]) => (key === operation ? [handler] : [])),
    );
    return (
      this.#functions.find(({ name }) => plain(name) === wanted) ??
      this.#functions.find(({ name }) => plain(name).startsWith(wanted)) ??
      this.#functions.find(({ name }) => handlers.includes(name))
    );
  }

  #enclosing(at: number): Definition | undefined {
    return this.#functions.findLast(({ from, to }) => from <= at && at <= to);
  }

  #quoting(name: string): number[] {
    return this.#matching(new RegExp(`["']${name.replace(/\W/g, '.')}["']`));
  }

  #matching(pattern: RegExp): number[] {
    return this.#lines.flatMap((line, at) => (pattern.test(line) ? [at] : []));
  }

  #line(at: number | undefined): SourceLine | undefined {
    return at === undefined ? undefined : { file: this.#file, line: at + 1 };
  }
}
