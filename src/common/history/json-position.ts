/**
 * Finds positions in JSON text for use in error messages. V8's parser reports a position for only some syntax errors,
 * and it cannot report the position of a parsed value.
 */

import { maxNesting } from '../platform/files/size-limits.ts';

export type JsonPath = readonly (string | number)[];

/** Returns the offset of the first syntax error, the text's length if it is truncated, or undefined if it is valid. */
export function syntaxErrorOffset(json: string): number | undefined {
  return new JsonScanner(json).run();
}

/** Returns the offset of the value at `path`, or of its nearest existing ancestor. */
export function offsetOf(json: string, path: JsonPath): number {
  const scan = new JsonScanner(json, path);
  scan.run();
  return scan.nearest;
}

/** Returns each key that repeats an earlier key of its object, which JSON.parse silently discards. */
export function repeatedKeys(json: string): { readonly path: JsonPath; readonly offset: number }[] {
  const scan = new JsonScanner(json);
  scan.run();
  return scan.repeated;
}

class ScanError extends Error {}

class JsonScanner {
  /**
   * The offset of the last value found along the target path. If an object has duplicate keys, the last occurrence
   * wins, as it does in JSON.parse.
   */
  nearest = 0;
  readonly repeated: { path: JsonPath; offset: number }[] = [];
  readonly #path: (string | number)[] = [];
  readonly #target: JsonPath;
  readonly #json: string;
  #at = 0;

  constructor(json: string, target: JsonPath = []) {
    this.#target = target;
    this.#json = json;
  }

  run(): number | undefined {
    try {
      this.#value(0, true);
      this.#blank();
      return this.#at < this.#json.length ? this.#at : undefined;
    } catch (error) {
      if (error instanceof ScanError) return this.#at;
      throw error;
    }
  }

  #value(depth: number, onPath: boolean): void {
    this.#blank();
    if (depth > maxNesting) throw new ScanError();
    if (onPath && depth > 0) this.nearest = this.#at;
    const first = this.#json[this.#at] ?? '';
    if (first === '{') this.#object(depth, onPath);
    else if (first === '[') this.#array(depth, onPath);
    else if (first === '"') this.#string();
    else if (first === 't') this.#word('true');
    else if (first === 'f') this.#word('false');
    else if (first === 'n') this.#word('null');
    else this.#number();
  }

  #object(depth: number, onPath: boolean): void {
    this.#word('{');
    if (this.#ends('}')) return;
    const keys = new Set<string>();
    do {
      this.#blank();
      const begin = this.#at;
      this.#string();
      const key: string = JSON.parse(this.#json.slice(begin, this.#at));
      this.#path[depth] = key;
      if (keys.has(key)) this.repeated.push({ path: this.#path.slice(0, depth + 1), offset: begin });
      keys.add(key);
      this.#blank();
      this.#word(':');
      this.#value(depth + 1, onPath && this.#target[depth] === key);
    } while (!this.#ends('}', ','));
  }

  #array(depth: number, onPath: boolean): void {
    this.#word('[');
    if (this.#ends(']')) return;
    let i = 0;
    do {
      this.#path[depth] = i;
      this.#value(depth + 1, onPath && this.#target[depth] === i);
      i++;
    } while (!this.#ends(']', ','));
  }

  /**
   * If the next character is the closing bracket, consumes it and returns true. Otherwise, consumes the required
   * separator (if one is specified) and returns false.
   */
  #ends(bracket: string, separator?: string): boolean {
    this.#blank();
    if (this.#json[this.#at] === bracket) {
      this.#at++;
      return true;
    }
    if (separator !== undefined) this.#word(separator);
    return false;
  }

  #string(): void {
    this.#word('"');
    for (;;) {
      const char = this.#json[this.#at];
      if (char === undefined || char < ' ') throw new ScanError();
      this.#at++;
      if (char === '"') return;
      if (char === '\\') this.#escape();
    }
  }

  #escape(): void {
    const unicode = this.#json[this.#at] === 'u';
    this.#one(/["\\/bfnrtu]/);
    for (let digits = unicode ? 4 : 0; digits > 0; digits--) this.#one(/[0-9a-fA-F]/);
  }

  #number(): void {
    if (this.#json[this.#at] === '-') this.#at++;
    if (this.#json[this.#at] === '0') this.#at++;
    else this.#digits();
    if (this.#json[this.#at] === '.') {
      this.#at++;
      this.#digits();
    }
    if (!/[eE]/.test(this.#json[this.#at] ?? '')) return;
    this.#at++;
    if (/[+-]/.test(this.#json[this.#at] ?? '')) this.#at++;
    this.#digits();
  }

  #digits(): void {
    do this.#one(/[0-9]/);
    while (/[0-9]/.test(this.#json[this.#at] ?? ''));
  }

  #word(word: string): void {
    for (const char of word) {
      if (this.#json[this.#at] !== char) throw new ScanError();
      this.#at++;
    }
  }

  #one(allowed: RegExp): void {
    if (!allowed.test(this.#json[this.#at] ?? '')) throw new ScanError();
    this.#at++;
  }

  #blank(): void {
    while (/[ \t\r\n]/.test(this.#json[this.#at] ?? '')) this.#at++;
  }
}

/** Converts an offset to a line and a column, both counted from 1. */
export function positionOf(json: string, offset: number): { line: number; column: number } {
  const before = json.slice(0, offset).split(/\r\n|\r|\n/);
  return { line: before.length, column: (before.at(-1) ?? '').length + 1 };
}
