/** Changes values in a user's JSON file. `modify` of jsonc-parser would reformat their neighbors and drop comments. */
import { findNodeAtLocation, type Node, parseTree } from 'jsonc-parser';
import * as v from 'valibot';
import type { JsonPath } from '../../../common/history/json-position.ts';
import { maxBytes, readUserFile } from '../../../common/platform/files/size-limits.ts';
import { decodeText, encodingOf } from '../../../common/platform/files/text-encoding.ts';
import { replaceFile } from '../../../common/platform/files/write-atomically.ts';
import { notWritable } from '../../../common/text/errors.ts';
import { LongInteger, stringifyExact } from './exact-json.ts';
import { toPlainJson, validate } from './json-file.ts';

export interface JsonEdit {
  /** Missing objects are created. An index past the end of an array appends to it. */
  readonly path: JsonPath;
  /** Undefined removes the value. The comments in a removed or replaced value are kept. */
  readonly value: unknown;
  /** The property that a new property precedes. By default, it is added last. */
  readonly before?: string;
  /** A property with the same value, which is moved to `path` as it is written, with its comments. */
  readonly from?: JsonPath;
}

const maxWidth = 100;
/** Matches the comments that follow on the same line. */
const lineComments = /^(?:[ \t]*(?:\/\/.*|\/\*[\s\S]*?\*\/))*/;
const eolOf = (json: string): string => (json.includes('\r\n') ? '\r\n' : '\n');
const unitOf = (json: string): string => /^[ \t]+(?=")/m.exec(json)?.[0] ?? '  ';
const endOf = ({ offset, length }: Node): number => offset + length;
const splice = (json: string, from: number, to: number, part = ''): string =>
  json.slice(0, from) + part + json.slice(to);
const lineBefore = (json: string, offset: number): string => json.slice(json.lastIndexOf('\n', offset) + 1, offset);
const indentAt = (json: string, { offset }: Node): string => /^[ \t]*/.exec(lineBefore(json, offset))?.[0] ?? '';

/**
 * Formats a value with each short object or array on one line.
 * @param indent the indentation of the line on which the value starts
 */
export function formatJson(value: unknown, indent = '', unit = '  '): string {
  if (typeof value !== 'object' || value === null || value instanceof LongInteger) return stringifyExact(value);
  const isArray = Array.isArray(value);
  const items = Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .map(([key, item]) => (isArray ? '' : `${JSON.stringify(key)}: `) + formatJson(item, indent + unit, unit));
  const [open, close] = isArray ? '[]' : '{}';
  const line = items.join(', ');
  if (line && (line.includes('\n') || indent.length + line.length > maxWidth))
    return `${open}\n${items.map((item) => indent + unit + item).join(',\n')}\n${indent}${close}`;
  return isArray || !line ? `${open}${line}${close}` : `{ ${line} }`;
}

/** Applies edits, in order, to valid JSON that may have comments and trailing commas. */
export function editJson(json: string, edits: readonly JsonEdit[]): string {
  return edits.reduce(applyEdit, json);
}

/**
 * Edits the file as it is now on disk, and keeps its encoding and line endings.
 * @throws AppFileError if the file is not JSON, or HumanError 'not-writable', 'not-unicode' or 'file-too-large'
 */
export async function editJsonFile(file: string, edits: readonly JsonEdit[]): Promise<void> {
  try {
    const bytes = await readUserFile(file, maxBytes.lab);
    validate(v.object({}), toPlainJson({ file, json: decodeText(bytes, file) }));
    const encoding = encodingOf(bytes);
    const json = editJson(new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes), edits);
    const encoded = Buffer.from(json, encoding === 'utf-8' ? 'utf8' : 'utf16le');
    await replaceFile(file, encoding === 'utf-16be' ? encoded.swap16() : encoded);
  } catch (cause) {
    throw notWritable(file, cause);
  }
}

function nodeAt(json: string, path: JsonPath): Node | undefined {
  const tree = parseTree(json.replace(/^\ufeff/, ' '), [], { allowTrailingComma: true });
  return tree && findNodeAtLocation(tree, [...path]);
}

function applyEdit(json: string, { path, value, before, from: source }: JsonEdit): string {
  if (source) return move(applyEdit(json, { path, value }), source, path);
  const [node, parentPath, key = ''] = [nodeAt(json, path), path.slice(0, -1), path.at(-1)];
  const member = node?.parent?.type === 'property' ? node.parent : node;
  if (value === undefined) return member ? remove(json, member) : json;
  const eol = eolOf(json);
  const unit = unitOf(json);
  const format = (indent: string): string => formatJson(value, indent, unit).replaceAll('\n', eol);
  if (node && member) {
    const name = json.slice(member.offset, node.offset);
    return splice(json, member.offset, endOf(node), commentsOf(json, node) + name + format(indentAt(json, node)));
  }

  const parent = nodeAt(json, parentPath);
  const isIndex = typeof key === 'number';
  if (!parent?.children || /^.\s*.$/.test(json.slice(parent.offset, endOf(parent))))
    return applyEdit(json, { path: parentPath, value: isIndex ? [value] : { [key]: value } });
  const next = parent.children.find(({ children }) => before !== undefined && children?.[0]?.value === before);
  const previous = parent.children[(next ? parent.children.indexOf(next) : parent.children.length) - 1];
  const sibling = next ?? previous;
  const indent = sibling ? indentAt(json, sibling) : indentAt(json, parent) + unit;
  const isInline = sibling && lineBefore(json, sibling.offset).trim() !== '';
  const end = previous ? endOf(previous) : parent.offset + 1;
  const comma = commaAfter(json, end);
  const from = comma === undefined ? end : comma + 1;
  // A comment at the end of a line stays with the value on that line.
  const at = isInline ? from : endOfComments(json, from);
  const entry = (isInline ? ' ' : eol + indent) + (isIndex ? '' : `${JSON.stringify(key)}: `) + format(indent);
  const added = splice(json, at, at, next || comma !== undefined ? `${entry},` : entry);
  return previous && comma === undefined ? splice(added, end, end, ',') : added;
}

function endOfComments(json: string, offset: number): number {
  return offset + (lineComments.exec(json.slice(offset))?.[0].length ?? 0);
}

/** Returns the comments inside a node as lines that can precede it. */
function commentsOf(json: string, node: Node): string {
  const tokens = json.slice(node.offset, endOf(node)).match(/"(?:[^"\\]|\\.)*"|\/\/.*|\/\*[\s\S]*?\*\//g) ?? [];
  return tokens.map((token) => (token[0] === '/' ? token + eolOf(json) + indentAt(json, node) : '')).join('');
}

/** Returns the offset after a member's comma, or after the member if it has none. */
const afterComma = (json: string, node: Node): number => (commaAfter(json, endOf(node)) ?? endOf(node) - 1) + 1;

/** Gives the property at `to` the text of the one at `from`, and the comments above and after it. Removes the latter. */
function move(json: string, from: JsonPath, to: JsonPath): string {
  const source = nodeAt(json, from)?.parent;
  const [siblings, name] = [source?.parent?.children, source?.children?.[0]];
  if (!source?.parent || !siblings || !name) return json;
  const previous = siblings[siblings.indexOf(source) - 1];
  const gap = endOfComments(json, previous ? afterComma(json, previous) : source.parent.offset + 1);
  const above = json.slice(gap, source.offset).trimStart();
  const end = afterComma(json, source);
  const after = json.slice(end, endOfComments(json, end));
  const bare = splice(splice(json, end, end + after.length), endOf(name), endOf(source), ':0');
  const rest = applyEdit(splice(bare, source.offset - above.length, source.offset), { path: from, value: undefined });

  const target = nodeAt(rest, to)?.parent;
  if (!target) return json;
  const written = commentsOf(rest, target) + above + JSON.stringify(to.at(-1)) + json.slice(endOf(name), endOf(source));
  const [eol, outer] = [eolOf(json), indentAt(rest, target)];
  const needsLine = (after || written.includes('\n')) && lineBefore(rest, target.offset).trim() !== '';
  const indent = needsLine ? outer + unitOf(json) : outer;
  const moved = (needsLine ? eol + indent : '') + written.replaceAll(`\n${indentAt(json, source)}`, `\n${indent}`);
  const next = afterComma(rest, target);
  const tail = rest.slice(next).replace(/^[ \t]*(?=\S)/, (space) => (needsLine || after ? eol + outer : space));
  const head = rest.slice(0, target.offset);
  return (needsLine ? head.trimEnd() : head) + moved + rest.slice(endOf(target), next) + after + tail;
}

function commaAfter(json: string, offset: number): number | undefined {
  for (const { 0: token, index } of json.slice(offset).matchAll(/\/\/.*|\/\*[\s\S]*?\*\/|\S/g))
    if (token.length === 1) return token === ',' ? offset + index : undefined;
  return undefined;
}

function remove(json: string, node: Node): string {
  const own = commaAfter(json, endOf(node));
  const previous = node.parent?.children?.at(-2);
  const earlier = own === undefined && previous ? commaAfter(json, endOf(previous)) : undefined;
  const head = json.slice(0, node.offset) + commentsOf(json, node);
  const tail = (own === undefined ? json : splice(json, own, own + 1)).slice(endOf(node));
  const rest = /^[ \t]*\r?\n/.test(tail)
    ? head.replace(/(?:\r?\n)?[ \t]*$/, '') + tail
    : head + tail.replace(/^[ \t]+/, '');
  return earlier === undefined ? rest : splice(rest, earlier, earlier + 1);
}
