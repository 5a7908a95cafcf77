/** Embeds a history in an HTML page for sharing, and extracts it again. */
import type { History } from '../protocol/history.ts';
import { type SharedInspection, sharedInspectionId } from '../protocol/inspector/shared-page.ts';
import { sharedIds } from '../protocol/shared-run.ts';

const begin = `<script type="application/jsonl" id="${sharedIds.history}">\n`;
const inspectionBegin = `<script type="application/json" id="${sharedInspectionId}">`;
const end = '</script>';

/** Returns a script element that contains the history as JSON Lines, like a history file. */
export function historyElement({ header, events }: History): string {
  const recorded = events.toSorted((a, b) => a.index - b.index);
  return `${begin}${[header, ...recorded].map((line) => `${jsonInPage(line)}\n`).join('')}${end}`;
}

/** Serializes a value as JSON that is safe to embed, by escaping HTML metacharacters and line separators. */
export function jsonInPage(value: unknown): string {
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export interface DataElement {
  readonly content: string;
  /** The position in the page where `content` starts. */
  readonly offset: number;
  /** False if the page ends inside the element, for example after an interrupted download. */
  readonly closed: boolean;
}

/**
 * Finds a script element by ID. The match ignores attribute order, quoting and case, because browsers, formatters and
 * minifiers can change them.
 */
export function dataElement(page: string, id: string): DataElement | undefined {
  const opening = /<script\b[^<>]{0,1000}>/gi;
  const closing = /<\/script\b/gi;
  for (let tag = opening.exec(page); tag; tag = opening.exec(page)) {
    const offset = opening.lastIndex;
    closing.lastIndex = offset;
    const until = closing.exec(page)?.index;
    if (/\sid\s*=\s*["']?([\w-]+)/i.exec(tag[0])?.[1] === id) {
      return { content: page.slice(offset, until), offset, closed: until !== undefined };
    }
    opening.lastIndex = until ?? page.length;
  }
  return undefined;
}

/** Returns whether the content looks like a history or a page that contains a history. */
export function containsHistory(content: string): boolean {
  const head = content.slice(0, 4096).trimStart();
  if (head.startsWith('<')) return dataElement(content, sharedIds.history) !== undefined;
  return /^"?\{.*"type"+\s*:\s*"+run"/.test(head);
}

export function inspectionElement(shared: SharedInspection): string {
  return `${inspectionBegin}${jsonInPage(shared)}${end}`;
}

export function isInspectionPage(page: string): boolean {
  return dataElement(page, sharedInspectionId) !== undefined;
}
