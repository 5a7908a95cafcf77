/**
 * Finds positions in JSON text for use in error messages. V8's parser reports a position for only some syntax errors,
 * and it cannot report the position of a parsed value.
 */

import { type JSONVisitor, visit } from 'jsonc-parser';
import { maxNesting } from '../platform/files/size-limits.ts';

export type JsonPath = readonly (string | number)[];

/** Visits strict JSON up to the first invalid token or the nesting limit, and returns the offset where it stopped. */
function scan(
  json: string,
  onValue?: (path: JsonPath, offset: number) => void,
  visitor?: JSONVisitor,
): number | undefined {
  let stoppedAt: number | undefined;
  const stop = (offset: number): never => {
    stoppedAt = offset;
    throw new SyntaxError();
  };
  const begin = (offset: number, _length: number, _line: number, _column: number, pathOf: () => JsonPath): void => {
    const path = pathOf();
    if (path.length > maxNesting) stop(offset);
    onValue?.(path, offset);
  };
  const values: JSONVisitor = { onObjectBegin: begin, onArrayBegin: begin, onLiteralValue: (_, ...at) => begin(...at) };
  try {
    visit(json, { ...visitor, ...values, onError: (_, offset) => stop(offset) }, { disallowComments: true });
  } catch (error) {
    if (stoppedAt === undefined) throw error;
  }
  return stoppedAt;
}

const validEscape = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/g;
/** The valid beginning of a string without complete escapes, of a keyword, and of a number. */
const validPrefixes = [
  /^"[ !#-[\]-\uffff]*(\\(u[\da-fA-F]*)?)?/,
  /^(t(r(ue?)?)?|f(a(l(se?)?)?)?|n(u(ll?)?)?)/,
  /^-?(\d+(\.(?!\d)|(\.\d+)?[eE][+-]?))?/,
];

/** Returns the offset of the first invalid character in malformed JSON, or the text's length if it is truncated. */
export function syntaxErrorOffset(json: string): number {
  const token = scan(json) ?? json.length;
  // If a valid token of the same kind is accepted in this place, the mistake is inside the token.
  const isMisplaced = scan(`${json.slice(0, token)} ${json[token] === '"' ? '""' : '0'}`) === token + 1;
  if (isMisplaced) return token;
  const rest = json.slice(token).replace(validEscape, ({ length }) => '_'.repeat(length));
  return token + Math.max(...validPrefixes.map((prefix) => prefix.exec(rest)?.[0].length ?? 0));
}

/** Returns the offset of the value at `path`, or of its nearest existing ancestor. The last duplicate key wins. */
export function offsetOf(json: string, path: JsonPath): number {
  let nearest = 0;
  scan(json, (found, offset) => {
    if (found.length > 0 && found.every((key, i) => key === path[i])) nearest = offset;
  });
  return nearest;
}

/** Returns each key that repeats an earlier key of its object, which JSON.parse silently discards. */
export function repeatedKeys(json: string): { readonly path: JsonPath; readonly offset: number }[] {
  const repeated: { path: JsonPath; offset: number }[] = [];
  const keysByDepth = new Map<number, Set<string>>();
  scan(json, (path) => keysByDepth.set(path.length, new Set()), {
    onObjectProperty(key, offset, _length, _line, _column, pathOf) {
      const keys = keysByDepth.get(pathOf().length);
      if (keys?.has(key)) repeated.push({ path: [...pathOf(), key], offset });
      keys?.add(key);
    },
  });
  return repeated;
}

/** Converts an offset to a line and a column, both counted from 1. */
export function positionOf(json: string, offset: number): { line: number; column: number } {
  const before = json.slice(0, offset).split(/\r\n|\r|\n/);
  return { line: before.length, column: (before.at(-1) ?? '').length + 1 };
}
